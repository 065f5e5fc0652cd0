//! Node lists that are valid, but probably not what was meant.

use ringlab_plan::placement::topology::{Edit, Node};

use super::parse;

#[test]
fn a_likely_slip_gets_one_warning() {
    for (text, warning) in [
        ("a 1 eu-a\nb 1 EU-A", "zones EU-A, eu-a differ"),
        ("a 1 eu-1a\nb 1 eu_1-a", "case or punctuation"),
        ("a dc=east\nb dc=East", "the datacenters"),
        ("db-1\nDB1", "the nodes"),
        ("a 1 east\nb 1", "no zone is given for b"),
        ("name,zone\na,east\nb,", "no zone is given for b"),
        ("name,weight\na,8\nb,", "line 3: the weight is empty"),
        ("name,weight\na,8\nb", "line 3: the weight is empty"),
        ("a,8\nb,", "line 2: the weight is empty"),
        ("host,port\na,\nb,6379", "line 2: the port is empty"),
        ("name,ip\n,192.0.2.1\nb,192.0.2.2", "the name is empty"),
        ("name,zone\na,x\nname,zone\nb,y", "repeated header"),
        (
            "- {name: a, weight: 8}\n- {name: b, weight: null}",
            "line 2: the weight",
        ),
    ] {
        let topology = parse(text).unwrap();
        let found = topology.warnings();
        assert!(
            matches!(found, [only] if only.contains(warning)),
            "{text}: {found:?}"
        );
        assert_eq!(topology.nodes().len(), 2, "{text}");
    }
}

#[test]
fn an_ordinary_list_gets_none() {
    for text in [
        "a 1 r1.11\nb 1 r11.1",
        "a 2\nb",
        "a,\nb",
        "name,weight,zone,state\na,,,\nb,,,down",
    ] {
        assert_eq!(parse(text).unwrap().warnings(), [""; 0], "{text}");
    }
}

#[test]
fn a_new_node_is_compared_with_the_others() {
    for (zone, warnings) in [("east", 0), ("north", 0), ("East", 1), ("", 1)] {
        let mut topology = parse("a 1 east\nb 1 west").unwrap();
        topology
            .apply(&[Edit::Add(Node::new("c").with_zone(zone))])
            .unwrap();
        assert_eq!(topology.warnings().len(), warnings, "{zone}");
    }
}
