//! Tests that node colours are legible and distinguishable.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// The background colours from `styles/tokens.css`.
const BACKGROUND_LIGHT: Rgb = Rgb {
    red: 0xff,
    green: 0xff,
    blue: 0xff,
};
const BACKGROUND_DARK: Rgb = Rgb {
    red: 0x16,
    green: 0x18,
    blue: 0x1c,
};

/// Simulates deuteranopia in linear RGB (Viénot, Brettel and Mollon 1999).
fn deuteranopia(colour: Rgb) -> [f64; 3] {
    let [red, green, blue] = [colour.red, colour.green, colour.blue].map(srgb_to_linear);
    let reds = 0.292_75 * red + 0.707_25 * green;
    [reds, reds, -0.022_34 * red + 0.022_34 * green + blue]
}

#[test]
fn colours_contrast_with_background() {
    for id in 0..1_000 {
        for (scheme, background) in [
            (ColourScheme::Light, BACKGROUND_LIGHT),
            (ColourScheme::Dark, BACKGROUND_DARK),
        ] {
            let colour = slot_colour(id, scheme);
            let ratio = contrast(colour, background);
            assert!(ratio >= 3.0, "node {id} {scheme:?} {colour}: {ratio:.2}");
        }
    }
}

#[test]
fn no_node_is_red() {
    for id in 0..1_000 {
        for scheme in [ColourScheme::Light, ColourScheme::Dark] {
            let colour = slot_colour(id, scheme);
            let [red, green, blue] = [colour.red, colour.green, colour.blue].map(f64::from);
            let hsv_hue = (3_f64.sqrt() * (green - blue)).atan2(2.0 * red - green - blue);
            assert!(
                hsv_hue.to_degrees().abs() > 15.0,
                "node {id} {scheme:?} {colour}"
            );
        }
    }
}

#[test]
fn first_eight_colours_differ_under_deuteranopia() {
    for scheme in [ColourScheme::Light, ColourScheme::Dark] {
        let seen: Vec<[f64; 3]> = [12, 1, 2, 3, 4, 5, 6, 7]
            .into_iter()
            .map(|id| deuteranopia(slot_colour(id, scheme)))
            .collect();
        for one in 0..8 {
            for other in 0..one {
                let distance: f64 = (0..3)
                    .map(|channel| (seen[one][channel] - seen[other][channel]).powi(2))
                    .sum::<f64>()
                    .sqrt();
                assert!(
                    distance > 0.04,
                    "{scheme:?}: nodes {other} and {one} are {distance:.3} apart"
                );
            }
        }
    }
}

#[test]
fn tags_contrast_with_every_colour() {
    for id in 0..1_000 {
        for scheme in [ColourScheme::Light, ColourScheme::Dark] {
            let colour = slot_colour(id, scheme);
            let ratio = contrast(colour, colour.text_colour());
            assert!(ratio >= 4.5, "node {id} {scheme:?} {colour}: {ratio:.2}");
        }
    }
}

#[test]
fn colour_is_determined_by_slot() {
    assert_eq!(
        slot_colour(3, ColourScheme::Light),
        slot_colour(3, ColourScheme::Light)
    );
    assert_ne!(
        slot_colour(3, ColourScheme::Light),
        slot_colour(4, ColourScheme::Light)
    );
    assert_eq!(
        Rgb {
            red: 1,
            green: 160,
            blue: 255
        }
        .to_string(),
        "#01a0ff"
    );
}

#[test]
fn as_many_nodes_as_have_columns_can_be_told_apart() {
    for scheme in [ColourScheme::Light, ColourScheme::Dark] {
        let channels = |slot| {
            let Rgb { red, green, blue } = slot_colour(slot, scheme);
            [red, green, blue].map(i32::from)
        };
        for (one, other) in (1..=24).flat_map(|one| (1..one).map(move |other| (one, other))) {
            let squares = (0..3).map(|at| (channels(one)[at] - channels(other)[at]).pow(2));
            assert!(
                squares.sum::<i32>() >= 40 * 40,
                "{scheme:?}: {one} and {other}"
            );
        }
    }
}
