//! This module implements as much of JSON as the protocol needs.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

/// A `Json` is a JSON value whose numbers are integers. As in the protocol, a missing field reads as 0,
/// empty or false, so `r["limit"].number()` works for every request. Use `to_string` to encode a value.
#[derive(Clone, Debug, PartialEq)]
pub enum Json {
    Null,
    Bool(bool),
    Number(i64),
    String(String),
    Array(Vec<Json>),
    Object(BTreeMap<String, Json>),
}

/// Builds an object, for example `object! {"type": "vote", "term": 3}`.
macro_rules! object {
    ($($name:literal: $value:expr),* $(,)?) => {
        $crate::json::Json::Object(Default::default())$(.with($name, $value))*
    };
}

impl Json {
    /// Decodes what the judge or `to_string` has written. It returns `None` if it cannot.
    pub fn parse(text: &str) -> Option<Json> {
        let mut parser = Parser { rest: text };
        let value = parser.value()?;
        parser.rest.trim().is_empty().then_some(value)
    }

    /// Sets a field of this object, and returns the object.
    pub fn with(mut self, name: &str, value: impl Into<Json>) -> Json {
        match &mut self {
            Json::Object(fields) => fields.insert(name.into(), value.into()),
            other => panic!("{other} is not an object"),
        };
        self
    }

    pub fn bool(&self) -> bool {
        *self == Json::Bool(true)
    }

    pub fn number(&self) -> i64 {
        if let Json::Number(number) = self { *number } else { 0 }
    }

    pub fn string(&self) -> &str {
        if let Json::String(text) = self { text } else { "" }
    }

    pub fn items(&self) -> &[Json] {
        if let Json::Array(items) = self { items } else { &[] }
    }

    pub fn fields(&self) -> impl Iterator<Item = (&String, &Json)> {
        let fields = if let Json::Object(fields) = self { Some(fields) } else { None };
        fields.into_iter().flatten()
    }
}

impl std::ops::Index<&str> for Json {
    type Output = Json;

    fn index(&self, name: &str) -> &Json {
        match self {
            Json::Object(fields) => fields.get(name).unwrap_or(&Json::Null),
            _ => &Json::Null,
        }
    }
}

macro_rules! conversions {
    ($($source:ty => $variant:ident),*) => {
        $(impl From<$source> for Json {
            fn from(value: $source) -> Json {
                Json::$variant(value.into())
            }
        })*
    };
}

// The list includes i32 because that is the type of a bare literal, such as the 3 in `"term": 3`.
conversions!(bool => Bool, i32 => Number, i64 => Number, &str => String, String => String);

impl From<usize> for Json {
    fn from(value: usize) -> Json {
        Json::Number(value as i64)
    }
}

impl<T: Into<Json>> From<Vec<T>> for Json {
    fn from(items: Vec<T>) -> Json {
        Json::Array(items.into_iter().map(T::into).collect())
    }
}

impl fmt::Display for Json {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let comma = |i| if i > 0 { "," } else { "" };
        match self {
            Json::Null => out.write_str("null"),
            Json::Bool(value) => write!(out, "{value}"),
            Json::Number(value) => write!(out, "{value}"),
            Json::String(text) => out.write_str(&quote(text)),
            Json::Array(items) => {
                out.write_char('[')?;
                for (i, item) in items.iter().enumerate() {
                    write!(out, "{}{item}", comma(i))?;
                }
                out.write_char(']')
            }
            Json::Object(fields) => {
                out.write_char('{')?;
                for (i, (name, value)) in fields.iter().enumerate() {
                    write!(out, "{}{}:{value}", comma(i), quote(name))?;
                }
                out.write_char('}')
            }
        }
    }
}

fn quote(text: &str) -> String {
    let mut out = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => out.extend(['\\', c]),
            '\0'..='\x1f' => out += &format!("\\u{:04x}", c as u32),
            _ => out.push(c),
        }
    }
    out + "\""
}

struct Parser<'a> {
    rest: &'a str,
}

impl Parser<'_> {
    /// Consumes the token if it comes next, apart from white space.
    fn accept(&mut self, token: &str) -> Option<()> {
        self.rest = self.rest.trim_start().strip_prefix(token)?;
        Some(())
    }

    fn value(&mut self) -> Option<Json> {
        self.rest = self.rest.trim_start();
        match self.rest.chars().next()? {
            'n' => self.accept("null").and(Some(Json::Null)),
            't' => self.accept("true").and(Some(Json::Bool(true))),
            'f' => self.accept("false").and(Some(Json::Bool(false))),
            '"' => self.string().map(Json::String),
            '[' => self.list("[", Self::value, "]").map(Json::Array),
            '{' => self.list("{", Self::field, "}").map(BTreeMap::from_iter).map(Json::Object),
            _ => {
                let length = self.rest.bytes().take_while(|c| matches!(c, b'-' | b'0'..=b'9')).count();
                let (number, rest) = self.rest.split_at(length);
                self.rest = rest;
                number.parse().ok().map(Json::Number)
            }
        }
    }

    fn list<T>(&mut self, open: &str, item: fn(&mut Self) -> Option<T>, close: &str) -> Option<Vec<T>> {
        self.accept(open)?;
        let mut items = Vec::new();
        while self.accept(close).is_none() {
            if !items.is_empty() {
                self.accept(",")?;
            }
            items.push(item(self)?);
        }
        Some(items)
    }

    fn field(&mut self) -> Option<(String, Json)> {
        let name = self.string()?;
        self.accept(":")?;
        Some((name, self.value()?))
    }

    fn string(&mut self) -> Option<String> {
        self.accept("\"")?;
        let mut chars = self.rest.chars();
        let mut text = String::new();
        loop {
            match chars.next()? {
                '"' => break,
                '\\' => text.push(unescape(&mut chars)?),
                c => text.push(c),
            }
        }
        self.rest = chars.as_str();
        Some(text)
    }
}

/// Decodes what follows a backslash. The judge never writes surrogate pairs, so they are not supported.
fn unescape(chars: &mut std::str::Chars) -> Option<char> {
    Some(match chars.next()? {
        'b' => '\x08',
        'f' => '\x0c',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'u' => {
            let digits: String = chars.take(4).collect();
            char::from_u32(u32::from_str_radix(&digits, 16).ok()?)?
        }
        c => c,
    })
}
