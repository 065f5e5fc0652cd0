//! The decoder of the frames that peers exchange.

use ringlab_wire::Packet;

use crate::INPUT_BYTES_MAX;

/// Decodes `bytes` as a stream and as the body of one frame, and checks that whatever is accepted
/// survives a round trip.
pub fn wire(bytes: &[u8]) {
    if bytes.len() > INPUT_BYTES_MAX {
        return;
    }
    let mut rest = bytes;
    while let Some(length) = check(rest) {
        rest = &rest[length..];
    }
    // Few mutations would keep a length prefix valid.
    check(&[&(bytes.len() as u32).to_le_bytes(), bytes].concat());
}

/// Returns the length of the first frame, if it is valid.
fn check(stream: &[u8]) -> Option<usize> {
    let (frame, length) = Packet::decode(stream).ok()??;
    assert!(matches!(Packet::decode(&stream[..length - 1]), Ok(None)));
    let text = format!("{frame:?}");
    let encoded = encode(frame);
    let Ok(Some((again, taken))) = Packet::decode(&encoded) else {
        panic!("cannot decode the encoding of {text}");
    };
    assert_eq!(taken, encoded.len());
    assert_eq!(encode(again), encoded);
    Some(length)
}

fn encode(frame: Packet) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame.encode(&mut bytes).expect("the frame is small");
    bytes
}
