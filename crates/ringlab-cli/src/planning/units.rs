//! Parses sizes, rates and shares.

use anyhow::{Context, Result, bail};

/// Parses a size such as `2kB` or `1.5 MiB` into bytes.
pub(super) fn size(text: &str) -> Result<u64> {
    Ok(bytes(text)?.round() as u64)
}

/// Parses a rate such as `50MB/s`, `1Gbit/s` or `100Mbps` into bytes per second.
pub(super) fn rate(text: &str) -> Result<f64> {
    bytes(
        &text
            .replace("bps", "bit")
            .replace("Bps", "B")
            .replace("/s", ""),
    )
}

/// Parses `5%` or `0.05`.
pub(super) fn share(text: &str) -> Result<f64> {
    let (number, whole) = text
        .strip_suffix('%')
        .map_or((text, 1.0), |percent| (percent, 100.0));
    Ok(number
        .trim()
        .parse::<f64>()
        .context("expected a share such as 5% or 0.05")?
        / whole)
}

fn bytes(text: &str) -> Result<f64> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let number = number
        .trim()
        .parse::<f64>()
        .ok()
        .filter(|number| *number >= 0.0);
    let (prefix, scale) = match unit.strip_suffix("bit") {
        Some(prefix) => (prefix, 1.0 / 8.0),
        None => (unit.strip_suffix('B').unwrap_or(unit), 1.0),
    };
    let factor = match prefix.to_lowercase().as_str() {
        "" => 1_u64,
        "k" => 1_000,
        "m" => 1_000_000,
        "g" => 1_000_000_000,
        "t" => 1_000_000_000_000,
        "ti" => 1 << 40,
        "ki" => 1 << 10,
        "mi" => 1 << 20,
        "gi" => 1 << 30,
        _ => bail!("{unit:?} is unclear; write bytes as in MB or MiB, and bits as in Mbit"),
    };
    Ok(number.context("expected a number and a unit, such as 50MB")? * factor as f64 * scale)
}
