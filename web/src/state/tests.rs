//! Tests of the view state reducer.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn apply(actions: &[Action]) -> Rc<ViewState> {
    actions
        .iter()
        .fold(Rc::new(ViewState::default()), |view, action| {
            view.reduce(action.clone())
        })
}

#[test]
fn theme_follows_system_until_set() {
    assert_eq!(
        apply(&[Action::SystemDark(true)]).scheme(),
        ColourScheme::Dark
    );
    let chosen = [Action::SystemDark(true), Action::Theme(Theme::Light)];
    assert_eq!(apply(&chosen).scheme(), ColourScheme::Light);
}

#[test]
fn selecting_twice_deselects() {
    let node = Action::Focus(Focus::Node(NodeId(3)));
    assert_eq!(
        apply(&[Action::Focus(Focus::Node(NodeId(3)))]).selected(),
        Some(NodeId(3))
    );
    assert_eq!(apply(&[node.clone(), node.clone()]).focus, Focus::Ring);
    let other = Action::Focus(Focus::Token(Token(9)));
    assert_eq!(apply(&[node, other]).focus, Focus::Token(Token(9)));
}

#[test]
fn selection_hides_request_until_next_request() {
    let token = Token(9);
    let found = Action::Focus(Focus::Token(token));
    let other = Action::Focus(Focus::Token(Token(8)));
    assert!(apply(&[]).focus.shows(token));
    assert!(
        apply(std::slice::from_ref(&found)).focus.shows(token),
        "the request's own token is selected"
    );
    assert!(!apply(std::slice::from_ref(&other)).focus.shows(token));
    assert!(
        !apply(&[Action::Focus(Focus::Node(NodeId(1)))])
            .focus
            .shows(token)
    );
    assert_eq!(apply(&[other, Action::Request(token)]).focus, Focus::Ring);
    let kept = apply(&[found, Action::Request(token)]);
    assert_eq!(kept.focus, Focus::Token(token));
}

#[test]
fn escape_closes_one_thing_at_a_time() {
    let view = apply(&[
        Action::Compare(true),
        Action::ToggleShortcuts,
        Action::Escape,
    ]);
    assert!(!view.shortcuts_open && view.is_comparing);
    assert!(!view.reduce(Action::Escape).is_comparing);
    let selected = [Action::Focus(Focus::Node(NodeId(1))), Action::Escape];
    assert_eq!(apply(&selected).focus, Focus::Ring);
}

#[test]
fn opening_a_tab_shows_the_details_but_selecting_a_node_does_not() {
    assert!(apply(&[Action::Panel(Panel::Keys)]).has_details);
    assert!(!apply(&[Action::Focus(Focus::Node(NodeId(1)))]).has_details);
}

#[test]
fn no_op_action_returns_same_state() {
    let view = Rc::new(ViewState::default());
    let same = Rc::clone(&view).reduce(Action::Speed(1.0));
    assert!(Rc::ptr_eq(&view, &same));
    let other = Rc::clone(&view).reduce(Action::Speed(4.0));
    assert!(!Rc::ptr_eq(&view, &other));
}
