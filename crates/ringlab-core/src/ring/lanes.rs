//! Data-parallel operations on sixteen 16-bit lanes.
//!
//! Searches and shifts process all lanes at once, avoiding variable-length loops and their branch
//! mispredictions. Comparisons use SSE2 on x86-64 and SWAR (SIMD within a register) elsewhere.

/// Half of a 64-byte cache line.
pub(super) type Lanes = [u16; LANES];

pub(super) const LANES: usize = 16;

/// Width of the values that [`count_less`] compares. The four upper bits are scratch space.
pub(super) const COMPARED_BITS: u32 = 12;

/// A flag above all compared values. A lane with this bit set never counts as less.
pub(super) const NOT_COMPARED: u16 = 1 << 14;

/// Buffer length with one vector of padding, so that a shift by one lane is an unaligned load.
const PADDED_LANES: usize = LANES + 8;

/// Entry `i` has all bits set in lanes `0..i`.
static PREFIX_MASKS: [Lanes; LANES] = {
    let mut masks = [[0; LANES]; LANES];
    let mut index = 0;
    while index < LANES {
        let mut lane = 0;
        while lane < index {
            masks[index][lane] = u16::MAX;
            lane += 1;
        }
        index += 1;
    }
    masks
};

/// Counts the lanes that are less than `bound`, ignoring the last lane.
///
/// The compared lanes must be sorted and, like `bound`, fit in [`COMPARED_BITS`]. The last lane
/// must have [`NOT_COMPARED`] set.
#[inline]
pub(super) fn count_less(lanes: &Lanes, bound: u16) -> usize {
    #[cfg(target_arch = "x86_64")]
    return count_less_sse2(lanes, bound);
    #[cfg(not(target_arch = "x86_64"))]
    count_less_swar(lanes, bound)
}

/// Compares eight lanes at a time with SSE2, which every x86-64 CPU has. The lanes are sorted, so
/// the mask is a run of low ones, and adding 1 sets the bit just past that run.
#[cfg(target_arch = "x86_64")]
#[inline]
fn count_less_sse2(lanes: &Lanes, bound: u16) -> usize {
    use safe_arch::{
        cmp_lt_mask_i16_m128i, m128i, move_mask_i8_m128i, pack_i16_to_i8_m128i, set_splat_i16_m128i,
    };
    let (halves, _) = lanes.as_chunks::<8>();
    let bound = set_splat_i16_m128i(bound.cast_signed());
    let flags = |half: usize| cmp_lt_mask_i16_m128i(m128i::from(halves[half]), bound);
    let flags = move_mask_i8_m128i(pack_i16_to_i8_m128i(flags(0), flags(1)));
    (flags + 1).trailing_zeros() as usize
}

/// Multiplying by this broadcasts a value to all four lanes, or sums a word's lanes into the top
/// one.
#[cfg(any(test, not(target_arch = "x86_64")))]
const EACH_LANE: u64 = 0x0001_0001_0001_0001;

/// Packs four lanes into a `u64`, with the first lane lowest.
#[cfg(any(test, not(target_arch = "x86_64")))]
#[inline]
fn word(lanes: &Lanes, number: usize) -> u64 {
    let (words, _) = lanes.as_chunks::<4>();
    // This compiles to one load. A loop would stay a loop in a build that is optimized for size.
    let [a, b, c, d] = words[number];
    u64::from(a) | u64::from(b) << 16 | u64::from(c) << 32 | u64::from(d) << 48
}

/// Compares four lanes per word. After a biased subtraction, the bit above the value is set in each
/// lane that is less than `bound`.
#[cfg(any(test, not(target_arch = "x86_64")))]
#[inline]
fn count_less_swar(lanes: &Lanes, bound: u16) -> usize {
    const ABOVE: u16 = 1 << COMPARED_BITS;
    const FLAGS: u64 = ABOVE as u64 * EACH_LANE;
    const FLAGS_BUT_LAST: u64 = FLAGS & (u64::MAX >> u16::BITS);
    let bound = u64::from(bound + ABOVE - 1) * EACH_LANE;
    let flags = |number| bound.wrapping_sub(word(lanes, number));
    let counts =
        (flags(0) & FLAGS) + (flags(1) & FLAGS) + (flags(2) & FLAGS) + (flags(3) & FLAGS_BUT_LAST);
    (counts.wrapping_mul(EACH_LANE) >> (3 * u16::BITS + COMPARED_BITS)) as usize
}

/// Counts, for each lane, how many of the first `len` lanes are less. The lanes may be unsorted but
/// must not have their top bit set.
#[inline]
pub(super) fn ranks(lanes: &Lanes, len: usize) -> Lanes {
    let mut ranks = [0; LANES];
    for before in &lanes[..len % LANES] {
        for (rank, lane) in ranks.iter_mut().zip(lanes) {
            // SSE2 only has signed comparisons.
            *rank += u16::from(before.cast_signed() < lane.cast_signed());
        }
    }
    ranks
}

/// Returns a mask in which bit `i` is set if lane `i` equals `value`.
#[inline]
pub(super) fn equal_mask(lanes: &Lanes, value: u16) -> u16 {
    #[cfg(target_arch = "x86_64")]
    return equal_mask_sse2(lanes, value);
    #[cfg(not(target_arch = "x86_64"))]
    equal_mask_swar(lanes, value)
}

#[cfg(target_arch = "x86_64")]
#[inline]
fn equal_mask_sse2(lanes: &Lanes, value: u16) -> u16 {
    use safe_arch::{
        cmp_eq_mask_i16_m128i, m128i, move_mask_i8_m128i, pack_i16_to_i8_m128i, set_splat_i16_m128i,
    };
    let (halves, _) = lanes.as_chunks::<8>();
    let value = set_splat_i16_m128i(value.cast_signed());
    let flags = |half: usize| cmp_eq_mask_i16_m128i(m128i::from(halves[half]), value);
    move_mask_i8_m128i(pack_i16_to_i8_m128i(flags(0), flags(1))) as u16
}

/// Compares four lanes per word. XOR zeroes the matching lanes, and a multiplication packs their
/// flags into adjacent bits.
#[cfg(any(test, not(target_arch = "x86_64")))]
#[inline]
fn equal_mask_swar(lanes: &Lanes, value: u16) -> u16 {
    const LOW: u64 = 0x7fff * EACH_LANE;
    const PACK_FLAGS: u64 = 1 << 48 | 1 << 33 | 1 << 18 | 1 << 3;
    let value = u64::from(value) * EACH_LANE;
    let flags = |number| {
        let difference = word(lanes, number) ^ value;
        let zeros = !(((difference & LOW) + LOW) | difference | LOW);
        ((zeros >> 15).wrapping_mul(PACK_FLAGS) >> 48) as u16 & 0xf
    };
    flags(0) | flags(1) << 4 | flags(2) << 8 | flags(3) << 12
}

/// Inserts `value` at `index`, shifting later lanes up and dropping the last.
#[inline]
pub(super) fn insert_lane(lanes: &Lanes, index: usize, value: u16) -> Lanes {
    let mut padded = [0; PADDED_LANES];
    padded[PADDED_LANES - LANES..].copy_from_slice(lanes);
    let mut lanes = blend(lanes, index, &padded[PADDED_LANES - LANES - 1..]);
    lanes[index % LANES] = value;
    lanes
}

/// Removes the lane at `index`, shifting later lanes down and appending `last`.
#[inline]
pub(super) fn remove_lane(lanes: &Lanes, index: usize, last: u16) -> Lanes {
    let mut padded = [last; PADDED_LANES];
    padded[..LANES].copy_from_slice(lanes);
    blend(lanes, index, &padded[1..])
}

/// Concatenates `lanes[..len]` and `following`, truncated to [`LANES`] entries.
#[inline]
pub(super) fn concat_lanes(lanes: &Lanes, len: usize, following: &Lanes) -> Lanes {
    // The buffer fits both inputs, so each copy has a fixed size.
    let mut both = [0; 2 * LANES];
    both[..LANES].copy_from_slice(lanes);
    both[len % (LANES + 1)..][..LANES].copy_from_slice(following);
    let (parts, _) = both.as_chunks();
    parts[0]
}

/// Takes lanes `0..index` from `before` and the rest from `others`.
#[inline]
fn blend(before: &Lanes, index: usize, others: &[u16]) -> Lanes {
    let mut lanes = *before;
    let masks = &PREFIX_MASKS[index % LANES];
    for ((lane, other), mask) in lanes.iter_mut().zip(others).zip(masks) {
        *lane = *lane & mask | other & !mask;
    }
    lanes
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use proptest::prelude::*;

    use super::*;
    use crate::property::holds;

    fn lanes() -> impl Strategy<Value = Lanes> {
        let number = 0_u16..1 << COMPARED_BITS;
        prop::array::uniform16(number).prop_map(|mut lanes| {
            lanes[..LANES - 1].sort_unstable();
            lanes[LANES - 1] |= NOT_COMPARED;
            lanes
        })
    }

    #[test]
    fn count_less_matches_scalar() {
        let bound = prop_oneof![Just(0_u16), Just((1 << COMPARED_BITS) - 1), 0_u16..1 << 12];
        holds(
            "count_less_matches_scalar",
            500,
            (lanes(), bound),
            |(lanes, bound)| {
                // Also test a bound equal to one of the lanes.
                for bound in [bound, lanes[usize::from(bound) % (LANES - 1)]] {
                    let expected = lanes[..LANES - 1].iter().filter(|&&lane| lane < bound);
                    let expected = expected.count();
                    prop_assert_eq!(count_less_swar(&lanes, bound), expected);
                    prop_assert_eq!(count_less(&lanes, bound), expected);
                }
                Ok(())
            },
        );
    }

    #[test]
    fn ranks_match_scalar() {
        let inputs = prop::array::uniform16(prop_oneof![0_u16..4, 0_u16..1 << 15]);
        holds(
            "ranks_match_scalar",
            500,
            (inputs, 0..LANES),
            |(lanes, len)| {
                for (rank, lane) in ranks(&lanes, len).into_iter().zip(lanes) {
                    let before = lanes[..len].iter().filter(|&&other| other < lane);
                    prop_assert_eq!(usize::from(rank), before.count());
                }
                Ok(())
            },
        );
    }

    #[test]
    fn equal_mask_matches_scalar() {
        let inputs = prop::array::uniform16(prop_oneof![0_u16..4, Just(u16::MAX)]);
        holds("equal_mask_matches_scalar", 500, inputs, |lanes| {
            for value in [0, 1, 2, 3, 4, u16::MAX] {
                let flags = equal_mask(&lanes, value);
                prop_assert_eq!(flags, equal_mask_swar(&lanes, value));
                for (index, &lane) in lanes.iter().enumerate() {
                    prop_assert_eq!(flags >> index & 1 == 1, lane == value);
                }
            }
            Ok(())
        });
    }

    #[test]
    fn shifts_match_vec() {
        let inputs = (lanes(), lanes(), 0..LANES, 0_u16..1 << 12);
        holds(
            "shifts_match_vec",
            500,
            inputs,
            |(lanes, others, index, value)| {
                let mut list = lanes.to_vec();
                list.insert(index, value);
                prop_assert_eq!(&insert_lane(&lanes, index, value)[..], &list[..LANES]);

                let mut list = lanes.to_vec();
                list.remove(index);
                list.push(value);
                prop_assert_eq!(&remove_lane(&lanes, index, value)[..], &list[..]);

                let list = [&lanes[..index], &others[..]].concat();
                prop_assert_eq!(&concat_lanes(&lanes, index, &others)[..], &list[..LANES]);
                Ok(())
            },
        );
    }
}
