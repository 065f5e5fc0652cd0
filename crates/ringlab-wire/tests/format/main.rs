//! The format stays as released. Never regenerate a fixture; add one for the next version.

#![cfg(test)]

mod samples;

use std::time::Duration;

use ringlab_wire::{Error, FRAME_BYTES_MAX, Frame, Packet, Reply, Response};

/// The frames in `samples`, one after another. Some of them, such as `Abort`, are in no later fixture.
const VERSION_1: &[u8] = include_bytes!("../fixtures/v1.bin");

/// Frames of each kind that 83ff498e processes exchanged. Only this fixture has `SiblingsTooLarge`.
const CONVERSATION_2: &[u8] = include_bytes!("../fixtures/v2-conversation.bin");

/// Packets of each kind that 1.1.0 processes exchanged at level 4, and how each one's `Debug` starts.
const CONVERSATION_4: &[u8] = include_bytes!("../fixtures/v4-conversation.bin");
const CONVERSATION_4_KINDS: &str = include_str!("../fixtures/v4-conversation.txt");

/// A report with the details that 0.3.0 added.
const REPORT_0_3_0: &[u8] = include_bytes!("../fixtures/0.3.0-report.bin");

/// The bytes before a report in a frame: the length, the frame's variant, its number and the response's variant.
const REPORT_START: usize = 7;

fn encode(frame: &Frame) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame.encode(&mut bytes).unwrap();
    bytes
}

fn encode_packet(packet: Packet) -> Vec<u8> {
    let mut bytes = Vec::new();
    packet.encode(&mut bytes).unwrap();
    bytes
}

/// Splits a fixture into its frames, each with its length.
fn split(mut rest: &[u8]) -> Vec<&[u8]> {
    let mut frames = Vec::new();
    while let Some(prefix) = rest.first_chunk() {
        let length = prefix.len() + u32::from_le_bytes(*prefix) as usize;
        frames.push(rest.split_off(..length).unwrap());
    }
    frames
}

fn decode(bytes: &[u8]) -> Packet {
    Packet::decode(bytes).unwrap().unwrap().0
}

#[test]
fn every_kind_of_frame_matches_the_fixture() {
    let (samples, recorded) = (samples::frames(), split(VERSION_1));
    assert_eq!(samples.len(), recorded.len());
    for (sample, bytes) in samples.into_iter().zip(recorded) {
        if format!("{sample:?}") == "Response(3, RetiredReport)" {
            assert_report_has_fields(&bytes[REPORT_START..]);
            continue;
        }
        assert_eq!(encode(&sample), bytes);
        assert_eq!(encode_packet(decode(bytes)), bytes);
        let sample = Packet::from(sample);
        assert_eq!(format!("{:?}", decode(bytes)), format!("{sample:?}"));
    }
}

/// A report starts with the fields that the retired response had.
fn assert_report_has_fields(fields: &[u8]) {
    let reply = Reply::Report(samples::peer_report().into());
    let bytes = encode_packet(Packet::Reply(3, reply.into()));
    // A packet's tag takes one more byte.
    assert!(bytes[REPORT_START + 1..].starts_with(fields));
}

#[test]
fn the_frames_that_level_2_added_are_understood_and_could_be_repeated() {
    let mut decoded = Vec::new();
    for bytes in split(CONVERSATION_2) {
        // The responses with reports are retired. They are the only frames with these details.
        if String::from_utf8_lossy(bytes).contains(r#""level":2"#) {
            continue;
        }
        decoded.push(format!("{:?}", decode(bytes)));
        assert_eq!(encode_packet(decode(bytes)), bytes);
    }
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
        assert_eq!(encode_packet(packet), rest[..length], "{text}");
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
    let Reply::Report(report) = *reply else {
        panic!("the fixture is not a report");
    };
    let (cause, ranges) = report.node.read_failure.unwrap();
    assert_eq!(cause, "cannot read 000000000001.table");
    assert!(ranges.complement().is_empty());
    assert_eq!(report.node.set_aside_files, 2);
}

#[test]
fn a_stalled_node_is_reported_as_down_with_its_slow_sync() {
    let mut report = samples::peer_report();
    let slow_sync = Some(Duration::from_millis(6500));
    (report.node.failure, report.node.is_stalled) = (None, true);
    report.node.slow_sync = slow_sync;
    let bytes = encode_packet(Packet::Reply(0, Reply::Report(report.into()).into()));
    let Packet::Reply(_, reply) = decode(&bytes) else {
        panic!("the packet is not a reply");
    };
    let Reply::Report(report) = *reply else {
        panic!("the reply is not a report");
    };
    assert_eq!(report.node.outage(), Some("not responding; check its disk"));
    assert_eq!(report.node.slow_sync, slow_sync);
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
