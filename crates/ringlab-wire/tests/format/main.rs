//! The format stays as released. Never regenerate a fixture; add one for the next version.

#![cfg(test)]

mod samples;

use ringlab_core::store::{Config, Level, Parameter};
use ringlab_wire::{
    AdminRequest, Call, Details, Error, ExtendedDetails, FRAME_BYTES_MAX, Frame, Packet,
    PeerReport, Reply, Request, Response,
};

/// The frames in `samples`, one after another.
const VERSION_1: &[u8] = include_bytes!("../fixtures/v1.bin");

/// What three b63fe00 processes sent while they formed a cluster, served requests and shrank.
const CONVERSATION_1: &[u8] = include_bytes!("../fixtures/v1-conversation.bin");

/// Frames of each kind that 83ff498e processes exchanged at level 2.
const CONVERSATION_2: &[u8] = include_bytes!("../fixtures/v2-conversation.bin");

/// Packets of each kind that f2e16b7a processes exchanged at level 3.
const CONVERSATION_3: &[u8] = include_bytes!("../fixtures/v3-conversation.bin");

/// Packets of each kind that 1.1.0 processes exchanged at level 4, and how each one's `Debug` starts.
const CONVERSATION_4: &[u8] = include_bytes!("../fixtures/v4-conversation.bin");
const CONVERSATION_4_KINDS: &str = include_str!("../fixtures/v4-conversation.txt");

/// A report with the details that 0.3.0 added to level 3.
const REPORT_0_3_0: &[u8] = include_bytes!("../fixtures/0.3.0-report.bin");

fn encode(frame: &Frame) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame.encode(&mut bytes).unwrap();
    bytes
}

fn encode_for(level: Level, packet: Packet) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    packet.for_level(level)?.encode(&mut bytes).unwrap();
    Some(bytes)
}

fn peer_report() -> PeerReport {
    PeerReport {
        node: samples::node_report(),
        is_layout_unchanged: false,
        directory: String::new(),
        contacts: Vec::new(),
        reaches: Vec::new(),
        standby: Vec::new(),
    }
}

#[test]
fn every_kind_of_frame_matches_the_fixture() {
    let mut rest = VERSION_1;
    for sample in samples::frames() {
        let (decoded, length) = Frame::decode(rest).unwrap().unwrap();
        assert_eq!(format!("{decoded:?}"), format!("{sample:?}"));
        assert_eq!(encode(&sample), rest[..length]);
        rest = &rest[length..];
    }
    assert!(rest.is_empty());
}

#[test]
fn a_recorded_conversation_is_understood_and_could_be_repeated_at_level_1() {
    let (mut rest, mut frames) = (CONVERSATION_1, 0);
    while let Some((frame, length)) = Frame::decode(rest).unwrap() {
        assert_eq!(encode(&frame.for_level(Level::V1).unwrap()), rest[..length]);
        (rest, frames) = (&rest[length..], frames + 1);
    }
    assert!(rest.is_empty() && frames > 100, "{frames} frames");
}

#[test]
fn a_recorded_conversation_is_understood_and_could_be_repeated_at_level_2() {
    let (mut rest, mut decoded) = (CONVERSATION_2, Vec::new());
    while let Some((frame, length)) = Frame::decode(rest).unwrap() {
        let text = format!("{frame:?}");
        // These two carry JSON, which may gain fields.
        if !text.contains("DetailedReport(") && !text.contains("Discovery(") {
            assert_eq!(encode(&frame.for_level(Level::V2).unwrap()), rest[..length]);
        }
        decoded.push(text);
        rest = &rest[length..];
    }
    assert!(rest.is_empty());
    let deadline = r#""ada" until 7258118400000"#;
    for parts in [
        ["(Write {", deadline],
        ["(Replicate {", deadline],
        ["(ReadReply {", deadline],
        ["Slice(Some(", deadline],
        ["(SiblingsTooLarge {", "siblings: 2, bytes: 12, limit: 10"],
        ["(Checkpoint {", "latest: Some("],
        ["(CheckpointReply {", "remembered: Some("],
        ["(MissedWrites {", "number:"],
        ["(MissedWritesAck {", "number:"],
        ["Request(", "Discover)"],
        ["Discovery(", "127.0.0.1:21011"],
        ["Stopping(", "127.0.0.1:21013"],
        ["Admin(", "Compact(NodeId(2))"],
        ["Admin(", "Repair(NodeId(2))"],
        ["DetailedReport(", "level: 2"],
    ] {
        let has_parts = |text: &String| parts.iter().all(|part| text.contains(part));
        assert!(decoded.iter().any(has_parts), "{parts:?}");
    }
}

#[test]
fn a_recorded_conversation_is_understood_and_could_be_repeated_at_level_3() {
    let (mut rest, mut decoded) = (CONVERSATION_3, Vec::new());
    while let Some((packet, length)) = Packet::decode(rest).unwrap() {
        let text = format!("{packet:?}");
        // These two carry JSON, which may gain fields.
        if !text.contains("Details {") && !text.contains("Discovery(") {
            assert_eq!(encode_for(Level::V3, packet).unwrap(), rest[..length]);
        }
        decoded.push(text);
        rest = &rest[length..];
    }
    assert!(rest.is_empty());
    for parts in [
        ["Call(", ", Report(Some("],
        ["Reply(", r#"release: Some("0.2.0")"#],
        ["Reply(", "lost_before_seconds: Some("],
        ["Call(", "Index(IndexRequest {"],
        ["Index(Some(", "cart"],
        ["Call(", "Writes(Some("],
        ["Reply(", "Writes(Some([Token("],
        ["(LossLog {", "open: [Report {"],
        ["AntiEntropy(", "FetchIfDifferent {"],
    ] {
        let has_parts = |text: &String| parts.iter().all(|part| text.contains(part));
        assert!(decoded.iter().any(has_parts), "{parts:?}");
    }
}

/// Repeating the bytes would not show that a variant has taken the number of another.
#[test]
fn a_recorded_conversation_is_understood_and_could_be_repeated_at_level_4() {
    let (mut rest, mut has_fencing_token) = (CONVERSATION_4, false);
    for kind in CONVERSATION_4_KINDS.lines() {
        let (packet, length) = Packet::decode(rest).unwrap().unwrap();
        let text = format!("{packet:?}");
        assert!(text.starts_with(kind), "expected {kind}, found {text}");
        assert_eq!(
            encode_for(Level::V4, packet).unwrap(),
            rest[..length],
            "{text}"
        );
        has_fencing_token |= text.contains("epoch: 1799176767");
        rest = &rest[length..];
    }
    assert!(rest.is_empty() && has_fencing_token);
}

#[test]
fn a_report_names_unreadable_files_and_counts_those_set_aside() {
    let Some((Packet::Reply(_, reply), _)) = Packet::decode(REPORT_0_3_0).unwrap() else {
        panic!("the fixture is not a reply");
    };
    let Reply::Report(_, _, details) = *reply else {
        panic!("the fixture is not a report");
    };
    let (cause, ranges) = details.read_failure.unwrap();
    assert_eq!(cause, "cannot read 000000000001.table");
    assert!(ranges.complement().is_empty());
    assert_eq!(details.set_aside_files, 2);
}

#[test]
fn a_level_1_peer_is_sent_no_later_setting_and_no_details() {
    let values = [(Parameter::SIBLING_BYTES_MAX, 5)];
    let request = || {
        Frame::Request(
            0,
            Request::Admin(AdminRequest::Settings(values.into())).into(),
        )
    };
    assert!(request().for_level(Level::V1).is_none());
    assert!(request().for_level(Level::V2).is_some());
    for request in [Request::Discover, Request::Stopping(samples::contact())] {
        assert_eq!(request.level(), Level::V2);
    }

    let compact = Request::Admin(AdminRequest::Compact(ringlab_core::ring::NodeId(1)));
    assert_eq!(compact.level(), Level::V2);

    let plain = peer_report();
    let mut later = plain.clone();
    later.node.settings = Config::default().with(&values).unwrap().into();
    let frame = |response: Response| Frame::Response(0, response.into());
    let detailed = || {
        frame(Response::DetailedReport(
            later.clone().into(),
            Details {
                level: 2,
                ..Details::default()
            },
        ))
    };
    assert_eq!(
        encode(&detailed().for_level(Level::V1).unwrap()),
        encode(&frame(Response::Report(plain.into())))
    );
    let (decoded, _) = Frame::decode(&encode(&detailed().for_level(Level::V2).unwrap()))
        .unwrap()
        .unwrap();
    assert_eq!(format!("{decoded:?}"), format!("{:?}", detailed()));
}

#[test]
fn a_packet_that_a_frame_can_hold_is_sent_as_that_frame() {
    let mut rest = VERSION_1;
    while let Some((packet, length)) = Packet::decode(rest).unwrap() {
        assert_eq!(encode_for(Level::V3, packet).unwrap(), rest[..length]);
        rest = &rest[length..];
    }
    assert!(rest.is_empty());
}

#[test]
fn a_level_3_call_is_kept_from_older_peers() {
    let call = || Packet::Call(5, Call::Report(None).into());
    assert_eq!(encode_for(Level::V2, call()), None);
    assert_eq!(
        encode_for(Level::V3, call()).unwrap(),
        [5, 0, 0, 0, 0x7f, 1, 5, 1, 0]
    );

    let writes = Packet::Call(5, Call::Writes(Some(9)).into());
    assert_eq!(
        encode_for(Level::V3, writes).unwrap(),
        [6, 0, 0, 0, 0x7f, 1, 5, 3, 1, 9]
    );

    let mut extended = ExtendedDetails::default();
    extended.release = Some("1.2.3".to_owned());
    let reply = Reply::Report(peer_report().into(), Details::default(), extended);
    let reply = Packet::Reply(5, reply.into());
    let text = format!("{reply:?}");
    let bytes = encode_for(Level::V3, reply).unwrap();
    assert_eq!(
        format!("{:?}", Packet::decode(&bytes).unwrap().unwrap().0),
        text
    );
}

#[test]
fn a_partial_frame_is_awaited_and_a_wrong_length_is_refused() {
    for mut bytes in samples::frames().iter().map(encode) {
        for end in 0..bytes.len() {
            assert!(matches!(Frame::decode(&bytes[..end]), Ok(None)));
        }
        let body = bytes.len() as u32 - 4;
        bytes.push(0);
        for length in (0..body).chain([body + 1]) {
            bytes[..4].copy_from_slice(&length.to_le_bytes());
            assert_eq!(Frame::decode(&bytes).err(), Some(Error::Malformed));
        }
    }
}

#[test]
fn an_oversized_frame_is_refused_from_its_prefix() {
    let length = FRAME_BYTES_MAX + 1;
    let prefix = (length as u32).to_le_bytes();
    assert_eq!(Frame::decode(&prefix).err(), Some(Error::TooLarge(length)));
}

#[test]
fn an_oversized_ring_is_refused() {
    let frame = Frame::Response(0, Response::Moving(1, samples::placement(257)).into());
    assert_eq!(Frame::decode(&encode(&frame)).err(), Some(Error::Malformed));
}
