use ringlab_plan::placement::registry::{self, Family};

use super::ALGORITHMS;

mod example {
    include!("../example.rs.txt");

    #[test]
    fn compiles_and_lacks_only_the_algorithms_name() {
        assert!(main().unwrap_err().to_string().contains("ALGORITHM"));
    }
}

#[test]
fn every_general_algorithm_is_explained() {
    let general = registry::all().filter(|algorithm| algorithm.family() == Family::General);
    let names: Vec<_> = general.map(|algorithm| algorithm.name()).collect();
    assert_eq!(names, ALGORITHMS.map(|entry| entry.0));
}
