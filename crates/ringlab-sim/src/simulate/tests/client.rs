//! The client's methods, and the tasks and the clock around them.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use ringlab_core::kv::{Condition, IncrementOptions, ListOptions, ReadOptions, WriteOptions};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn writes_keep_their_conditions_contexts_and_content_types() {
    simulate(once(), async |sim| {
        let store = sim.connect("ada");
        let only_if = |condition| WriteOptions::new().condition(condition);
        let typed = only_if(Condition::Absent).content_type("text/plain");
        store.put_with("cart", "tea", typed).await?;
        let seen = store.read("cart").await?;
        assert_eq!(seen.values[0].content_type, "text/plain");
        store
            .put_with("cart", "jam", only_if(seen.unchanged()))
            .await?;
        for (key, condition) in [
            ("cart", seen.unchanged()),
            ("cart", Condition::Absent),
            ("none", Condition::Exists),
        ] {
            let refused = store.delete_with(key, only_if(condition)).await;
            assert_eq!(refused.unwrap_err().code(), Code::PreconditionFailed);
        }

        store
            .put_with("cart", "rye", WriteOptions::new().context(seen.context))
            .await?;
        assert_eq!(store.read("cart").await?.values.len(), 2);
        store.delete("cart").await?;
        assert_eq!(store.get("cart").await?, None);
        let invalid = store.read_with("cart", ReadOptions::new().r(4)).await;
        assert_eq!(invalid.unwrap_err().code(), Code::BadRequest);
        Ok(())
    });
}

#[test]
fn deadlines_are_on_the_clock_of_the_simulation() {
    simulate(once(), async |sim| {
        let store = sim.connect("ada");
        let deadline = sim.now() + 10 * SECOND;
        let is_soon_after =
            |time: Option<_>| (deadline..deadline + SECOND).contains(&time.unwrap());
        store
            .put_with("lease", "ada", WriteOptions::new().expires_at(deadline))
            .await?;
        assert_eq!(
            store.read("lease").await?.values[0].expires_at,
            Some(deadline)
        );
        let page = store.list_page(ListOptions::new()).await?;
        assert_eq!(
            page.entries[0].versions.values[0].expires_at,
            Some(deadline)
        );

        let count = store
            .increment_with("hits", -2, IncrementOptions::new().ttl(10 * SECOND))
            .await?;
        assert!(count.value == -2 && is_soon_after(count.expires_at));
        store.put("session", "ada").await?;
        assert!(is_soon_after(store.touch("session", 10 * SECOND).await?));
        assert_eq!(store.touch("none", SECOND).await?, None);

        sim.sleep(11 * SECOND).await;
        assert!(store.list("").await?.is_empty());
        Ok(())
    });
}

#[test]
fn a_listing_continues_within_its_bounds() {
    simulate(once(), async |sim| {
        let store = sim.connect("ada");
        for key in ["a1", "b1", "b2", "b3", "b4", "b5"] {
            store.put(key, key).await?;
        }
        let options = ListOptions::new()
            .prefix("b")
            .start("b2")
            .end("b5")
            .reverse()
            .limit(2);
        let first = store.list_page(options.clone()).await?;
        let second = store
            .list_page(options.cursor(first.cursor.unwrap()))
            .await?;
        let keys = first
            .entries
            .iter()
            .chain(&second.entries)
            .map(|entry| &entry.key);
        assert_eq!(Vec::from_iter(keys), ["b4", "b3", "b2"]);
        Ok(())
    });
}

#[test]
fn a_cluster_of_processes_refuses_an_update() {
    simulate(once().processes(true), async |sim| {
        let refused = sim.connect("ada").update("cart", |_| Some("tea")).await;
        assert_eq!(refused.unwrap_err().code(), Code::Unsupported);
        Ok(())
    });
}

#[test]
fn an_increment_is_stored_unless_its_error_rules_that_out() {
    let uncertain = Cell::new(0);
    simulate(
        Options::new().seeds(5).faults([FaultKind::Disconnect]),
        async |sim| {
            let store = sim.connect("ada");
            let (mut least, mut most) = (0, 0);
            for _ in 0..20 {
                let result = store.increment("hits", 1).await;
                least += i64::from(result.is_ok());
                most += i64::from(result.map_or_else(|error| error.may_be_stored(), |_| true));
            }
            sim.heal().await;
            assert!((least..=most).contains(&store.increment("hits", 0).await?));
            uncertain.update(|count| count + most - least);
            Ok(())
        },
    );
    assert!(uncertain.get() > 0);
}

#[test]
fn tasks_run_in_the_order_of_virtual_time_until_the_test_ends() {
    let order = Rc::new(RefCell::new(Vec::new()));
    simulate(once(), async |sim| {
        let start = sim.now();
        for (name, seconds) in [("late", 9), ("second", 2), ("first", 1), ("third", 2)] {
            let order = order.clone();
            drop(sim.spawn(async move {
                sim.sleep(seconds * SECOND).await;
                order.borrow_mut().push(name);
            }));
        }
        sim.spawn(sim.sleep(3 * SECOND)).await;
        assert_eq!(sim.now(), start + 3 * SECOND);
        Ok(())
    });
    assert_eq!(*order.borrow(), ["first", "second", "third"]);
    assert_eq!(Rc::strong_count(&order), 1);
}
