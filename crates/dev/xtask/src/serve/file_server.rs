//! A development HTTP server for the files of one folder. It answers one request per connection.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Component, Path, PathBuf};
use std::time::Duration;
use std::{fs, thread};

const REQUEST_BYTES_MAX: u64 = 64 * 1024;
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);
const PLAIN_TEXT: &str = "text/plain; charset=utf-8";

/// Serves `folder` until the process ends.
pub(super) fn run(listener: &TcpListener, folder: &Path) {
    thread::scope(|scope| {
        for stream in listener.incoming().flatten() {
            // An error only means that this client has gone.
            scope.spawn(move || answer(stream, folder).ok());
        }
    });
}

fn answer(mut stream: TcpStream, folder: &Path) -> io::Result<()> {
    stream.set_read_timeout(Some(CLIENT_TIMEOUT))?;
    stream.set_write_timeout(Some(CLIENT_TIMEOUT))?;
    // The headers are read too, because closing a socket with unread data resets the connection.
    let head: Vec<_> = BufReader::new((&stream).take(REQUEST_BYTES_MAX))
        .lines()
        .take_while(|line| !line.as_ref().is_ok_and(String::is_empty))
        .collect::<io::Result<_>>()?;
    let mut words = head.first().into_iter().flat_map(|line| line.split(' '));
    let (method, target) = (words.next(), words.next());
    let (status, content_type, body) = if let Some(path) = target.and_then(relative_path)
        && let Ok(body) = fs::read(folder.join(&path))
    {
        ("200 OK", content_type(&path), body)
    } else {
        ("404 Not Found", PLAIN_TEXT, b"not found\n".to_vec())
    };
    write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Type: {content_type}\r\nContent-Length: {}\r\n\
         Cache-Control: no-store\r\nConnection: close\r\n\r\n",
        body.len()
    )?;
    if method != Some("HEAD") {
        stream.write_all(&body)?;
    }
    Ok(())
}

/// Returns the file that a request asks for, or `None` if its path could leave the folder.
fn relative_path(target: &str) -> Option<PathBuf> {
    let path = match target.split('?').next()?.strip_prefix('/')? {
        "" => PathBuf::from("index.html"),
        name => PathBuf::from(name),
    };
    let is_inside = path
        .components()
        .all(|part| matches!(part, Component::Normal(_)));
    is_inside.then_some(path)
}

fn content_type(path: &Path) -> &'static str {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("wasm") => "application/wasm",
        Some("woff2") => "font/woff2",
        _ => PLAIN_TEXT,
    }
}

#[cfg(test)]
mod tests {
    use super::relative_path;

    #[test]
    fn serves_only_files_inside_the_folder() {
        assert_eq!(relative_path("/?a=b"), Some("index.html".into()));
        assert_eq!(relative_path("/keys/a.csv"), Some("keys/a.csv".into()));
        for target in ["/../a", "/keys/../../a", "//a", "a", ""] {
            assert_eq!(relative_path(target), None, "{target}");
        }
    }
}
