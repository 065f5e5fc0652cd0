//! The format stays as released. Never regenerate a fixture; add one for the next version.

#![cfg(test)]

mod samples;

use ringlab_wire::{Error, FRAME_BYTES_MAX, Frame, Response};

/// The frames in `samples`, one after another.
const VERSION_1: &[u8] = include_bytes!("../fixtures/v1.bin");

fn encode(frame: &Frame) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame.encode(&mut bytes).unwrap();
    bytes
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
