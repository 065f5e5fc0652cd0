//! A server that answers as a test tells it to, and records its requests.

use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) id: Option<String>,
    /// Null unless it is JSON.
    pub(crate) body: Value,
}

#[derive(Clone)]
pub(crate) enum Answer {
    /// A status, further header lines and a body.
    Response(u16, String, String),
    /// Closes the connection.
    Reset,
    Silence,
}

impl Answer {
    pub(crate) fn json(status: u16, body: &Value) -> Self {
        Self::Response(status, String::new(), body.to_string())
    }

    pub(crate) fn written() -> Self {
        Self::Response(204, String::new(), String::new())
    }
}

/// Returns the body of a failed response, or the result of a failed operation.
pub(crate) fn failure(status: u16, code: &str, may_be_stored: bool) -> Value {
    json!({ "status": status, "error": { "code": code, "message": "no", "may_be_stored": may_be_stored } })
}

pub(crate) struct Mock {
    pub(crate) url: String,
    requests: Arc<Mutex<Vec<Request>>>,
}

impl Mock {
    /// Gives the answers in turn, and then repeats the last.
    pub(crate) async fn start(answers: impl Into<Vec<Answer>>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mock = Self {
            url: format!("http://{}", listener.local_addr().unwrap()),
            requests: Arc::default(),
        };
        let (answers, requests) = (answers.into(), mock.requests.clone());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, answers.clone(), requests.clone()));
            }
        });
        mock
    }

    pub(crate) fn requests(&self) -> Vec<Request> {
        self.requests.lock().unwrap().clone()
    }
}

async fn serve(
    stream: TcpStream,
    answers: Vec<Answer>,
    requests: Arc<Mutex<Vec<Request>>>,
) -> Option<()> {
    let mut stream = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        stream
            .read_line(&mut head)
            .await
            .ok()
            .filter(|&bytes| bytes > 0)?;
    }
    let header = |name: &str| {
        head.lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    };
    let mut body = vec![0; header("content-length").map_or(0, |length| length.parse().unwrap())];
    stream.read_exact(&mut body).await.ok()?;
    let number = {
        let mut requests = requests.lock().unwrap();
        requests.push(Request {
            id: header("ringlab-request-id").map(str::to_owned),
            body: serde_json::from_slice(&body).unwrap_or_default(),
        });
        requests.len()
    };
    match &answers[number.min(answers.len()) - 1] {
        Answer::Response(status, headers, body) => {
            let response =
                format!("HTTP/1.1 {status} Any\r\nconnection: close\r\n{headers}\r\n{body}");
            stream.write_all(response.as_bytes()).await.ok()
        }
        Answer::Reset => None,
        Answer::Silence => std::future::pending().await,
    }
}
