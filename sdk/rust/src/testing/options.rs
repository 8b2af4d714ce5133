//! Reads the options of a test host, with the daemon's rules.

use crate::abi;
use crate::declare::OptionSpec;

/// The type of the option selects the member.
pub struct Value {
    pub integer: i64,
    pub real: f64,
    pub text: String,
}

pub fn values(option: &OptionSpec, given: Option<&Vec<String>>) -> Result<Vec<Value>, String> {
    let texts: Vec<&str> = match given {
        Some(given) => given.iter().map(String::as_str).collect(),
        None => option.fallback.into_iter().collect(),
    };
    if texts.is_empty() && option.flags & abi::REQUIRED != 0 {
        return Err("it is required".into());
    }
    if texts.len() > 1 && option.flags & abi::LIST == 0 {
        return Err("it takes one value".into());
    }
    let read = |text| value(option, text).ok_or(format!("{text:?} is invalid or out of range"));
    texts.into_iter().map(read).collect()
}

fn value(option: &OptionSpec, text: &str) -> Option<Value> {
    let integer = match option.type_ {
        abi::BOOL => text.parse::<bool>().ok()?.into(),
        abi::INT => text.parse().ok()?,
        abi::DURATION => duration(text)?,
        abi::BYTES => size(text)?,
        abi::CHOICE => option.choices?.split('|').position(|one| one == text)? as i64,
        _ => text.len() as i64,
    };
    let real = match option.type_ {
        abi::REAL => text.parse().ok().filter(|real: &f64| real.is_finite())?,
        _ => integer as f64,
    };
    let (min, max) = option.range;
    let unchecked = min > max || option.type_ == abi::CHOICE;
    let fits = unchecked || (min as f64..=max as f64).contains(&real);
    fits.then(|| Value {
        integer,
        real,
        text: text.into(),
    })
}

/// Splits off the characters at the beginning that are a number, or those that are none.
fn part(text: &str, number: bool) -> (&str, &str) {
    let end = text.find(|one: char| (one.is_ascii_digit() || one == '.') != number);
    text.split_at(end.unwrap_or(text.len()))
}

/// As in `1h30m`.
fn duration(mut text: &str) -> Option<i64> {
    let mut sum = 0.0;
    if text == "0" {
        return Some(0);
    }
    loop {
        let (number, rest) = part(text, true);
        let (unit, rest) = part(rest, false);
        let nanoseconds = match unit {
            "ns" => 1.0,
            "us" | "µs" => 1e3,
            "ms" => 1e6,
            "s" => 1e9,
            "m" => 60e9,
            "h" => 3600e9,
            _ => return None,
        };
        sum += number.parse::<f64>().ok()? * nanoseconds;
        text = rest;
        if text.is_empty() {
            return Some(sum.round() as i64);
        }
    }
}

fn size(text: &str) -> Option<i64> {
    let (number, unit) = part(text, true);
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let power = units
        .iter()
        .position(|one| *one == unit || unit.is_empty())?;
    number.parse::<i64>().ok()?.checked_mul(1 << (10 * power))
}
