//! A minimal HTTP client, which can also send malformed and incomplete requests.

use std::io::{BufRead, BufReader, Read};

use serde_json::Value;

#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    head: Vec<String>,
    pub(crate) body: Vec<u8>,
}

/// Formats a request's head. `target` is the method and the path. HTTP/1.0 keeps the response
/// unchunked, and makes the server close the connection after it.
pub(crate) fn head(target: &str, headers: &[&str], length: usize) -> String {
    let headers: String = headers.iter().flat_map(|line| [line, "\r\n"]).collect();
    format!("{target} HTTP/1.0\r\n{headers}content-length: {length}\r\n\r\n")
}

impl Response {
    pub(crate) fn read(stream: impl Read) -> Self {
        let mut reader = BufReader::new(stream);
        let lines = reader.by_ref().lines().map(Result::unwrap);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        let mut body = Vec::new();
        reader.read_to_end(&mut body).unwrap();
        let status = head[0].split(' ').nth(1).unwrap().parse().unwrap();
        Self { status, head, body }
    }

    #[track_caller]
    pub(crate) fn assert(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text());
        self
    }

    /// Asserts that the request failed without effect, and returns the error message.
    #[track_caller]
    pub(crate) fn assert_refused(self, status: u16, code: &str) -> String {
        let error = &self.assert(status).json()["error"];
        assert_eq!(error["code"], code, "{error}");
        assert_eq!(error["may_be_stored"], false, "{error}");
        error["message"].as_str().unwrap().to_owned()
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.head
            .iter()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// Returns the header line that passes this response's context to a write.
    pub(crate) fn context(&self) -> String {
        format!(
            "ringlab-context: {}",
            self.header("ringlab-context").unwrap()
        )
    }

    /// Returns the header line that makes a write depend on this response's entity tag.
    pub(crate) fn if_match(&self) -> String {
        format!("if-match: {}", self.header("etag").unwrap())
    }

    pub(crate) fn expires_at(&self) -> Option<u64> {
        let header = self.header("ringlab-expires-at");
        header.map(|text| text.parse().unwrap())
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }
}
