//! `select` of services.h for a test host. The crate has no dependencies, so it reads JSON itself.

use crate::abi::{self, Text};

const DEEPEST: usize = 64;
const SPACE: [char; 4] = [' ', '\t', '\r', '\n'];

/// A value as it is written, with the keys and the texts of its members or elements.
struct Parsed<'a> {
    raw: &'a str,
    children: Vec<(String, &'a str)>,
}

/// Takes one value from the beginning of `rest`.
fn parse<'a>(rest: &mut &'a str, depth: usize) -> Option<Parsed<'a>> {
    *rest = rest.trim_start_matches(SPACE);
    let (whole, mut children) = (*rest, Vec::new());
    match whole.chars().next()? {
        '"' => drop(string(rest)?),
        open @ ('{' | '[') if depth < DEEPEST => {
            take(rest, open)?;
            while take(rest, if open == '{' { '}' } else { ']' }).is_none() {
                if !children.is_empty() {
                    take(rest, ',')?;
                }
                let key = match open {
                    '{' => string(rest).filter(|_| take(rest, ':').is_some())?,
                    _ => children.len().to_string(),
                };
                children.push((key, parse(rest, depth + 1)?.raw));
            }
        }
        _ => {
            *rest = rest
                .trim_start_matches(|one: char| one.is_ascii_alphanumeric() || "+-.".contains(one));
            let word = &whole[..whole.len() - rest.len()];
            (["true", "false", "null"].contains(&word) || is_number(word)).then_some(())?;
        }
    }
    Some(Parsed {
        raw: &whole[..whole.len() - rest.len()],
        children,
    })
}

fn is_number(word: &str) -> bool {
    let digit = |one: char| one.is_ascii_digit();
    let unsigned = word.strip_prefix('-').unwrap_or(word);
    let leading_zero = unsigned
        .strip_prefix('0')
        .unwrap_or_default()
        .starts_with(digit);
    let bare_point = unsigned
        .split('.')
        .skip(1)
        .any(|after| !after.starts_with(digit));
    unsigned.starts_with(digit) && !leading_zero && !bare_point && word.parse::<f64>().is_ok()
}

fn take(rest: &mut &str, wanted: char) -> Option<()> {
    *rest = rest.trim_start_matches(SPACE).strip_prefix(wanted)?;
    Some(())
}

fn string(rest: &mut &str) -> Option<String> {
    take(rest, '"')?;
    let (mut characters, mut units) = (rest.chars(), Vec::new());
    loop {
        let character = match characters.next().filter(|one| *one >= ' ')? {
            '"' => break,
            '\\' => match characters.next()? {
                'u' => {
                    let digits: String = characters.by_ref().take(4).collect();
                    units.push(u16::from_str_radix(&digits, 16).ok()?);
                    continue;
                }
                letter => char::from(b"\"\\/\x08\x0c\n\r\t"["\"\\/bfnrt".find(letter)?]),
            },
            plain => plain,
        };
        units.extend_from_slice(character.encode_utf16(&mut [0; 2]));
    }
    *rest = characters.as_str();
    Some(String::from_utf16_lossy(&units))
}

fn parse_whole(mut json: &str) -> Result<Parsed<'_>, i32> {
    let parsed = parse(&mut json, 0);
    parsed
        .filter(|_| json.trim_matches(SPACE).is_empty())
        .ok_or(abi::REMOTE_ERROR)
}

/// The text of the value at an RFC 6901 pointer. An error is a status.
pub fn find<'a>(json: &'a str, pointer: &str) -> Result<Option<&'a str>, i32> {
    if !pointer.is_empty() && !pointer.starts_with('/') {
        return Err(abi::BAD_CONFIG);
    }
    let mut value = parse_whole(json)?;
    for step in pointer.split('/').skip(1) {
        let step = step.replace("~1", "/").replace("~0", "~");
        match value.children.iter().rfind(|(key, _)| *key == step) {
            Some((_, child)) => value = parse_whole(child)?,
            None => return Ok(None),
        }
    }
    Ok(Some(value.raw))
}

fn set_numbers(out: &mut abi::Json, whole: Option<i128>, real: Option<f64>) {
    if let Some(Ok(value)) = whole.map(i64::try_from) {
        (out.as_int64, out.fits) = (value, out.fits | abi::FITS_INT64);
    }
    if let Some(Ok(value)) = whole.map(u64::try_from) {
        (out.as_uint64, out.fits) = (value, out.fits | abi::FITS_UINT64);
    }
    if let Some(value) = real.filter(|value| value.is_finite()) {
        (out.as_real, out.fits) = (value, out.fits | abi::FITS_REAL);
    }
}

fn set_quantity(out: &mut abi::Json, text: &str) -> Option<()> {
    let digits = text
        .strip_prefix("0x")
        .filter(|digits| (1..=64).contains(&digits.len()))?;
    digits
        .chars()
        .all(|one| one.is_ascii_hexdigit())
        .then_some(())?;
    let (high, low) = digits.split_at(digits.len().saturating_sub(32));
    let (high, low) = (
        u128::from_str_radix(high, 16).unwrap_or(0),
        u128::from_str_radix(low, 16).ok()?,
    );
    let real = high as f64 * 2f64.powi(128) + low as f64;
    set_numbers(out, (digits.len() <= 16).then_some(low as i128), Some(real));
    Some(())
}

/// # Safety
/// The arguments must be as services.h demands.
pub unsafe extern "C" fn select(
    _: *const abi::Host,
    json: Text,
    pointer: Text,
    out: *mut abi::Json,
) -> i32 {
    unsafe {
        let json = std::str::from_utf8(json.bytes()).unwrap_or_default();
        let (raw, out) = match find(json, &pointer.copy()) {
            Ok(Some(raw)) => (raw, &mut *out),
            Ok(None) => return abi::OK,
            Err(status) => return status,
        };
        out.raw = Text::of(raw);
        out.boolean = (raw == "true").into();
        out.length = parse_whole(raw).map_or(0, |value| value.children.len() as u64);
        out.kind = match raw.as_bytes()[0] {
            b'n' => abi::JSON_NULL,
            b't' | b'f' => abi::JSON_BOOL,
            b'[' => abi::JSON_ARRAY,
            b'{' => abi::JSON_OBJECT,
            b'"' => {
                let text = string(&mut { raw }).unwrap_or_default();
                out.length = text.len() as u64;
                out.text.write(&text);
                set_quantity(out, &text);
                abi::JSON_STRING
            }
            _ => {
                set_numbers(out, raw.parse().ok(), raw.parse().ok());
                abi::JSON_NUMBER
            }
        };
        abi::OK
    }
}
