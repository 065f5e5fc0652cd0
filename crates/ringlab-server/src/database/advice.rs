//! Replaces the server's routes and flags in a message with what a program has instead.

use ringlab::kv;

use crate::Error;
use crate::api_error::ApiError;

const PHRASES: [(&str, &str); 7] = [
    ("/v1/admin/status", "`Database::status`"),
    ("`ringlab status`", "`Database::status`"),
    ("--max-watches", "`Config::watches_max`"),
    (
        "add --peer-listen",
        "start a `Server` with `Config::peering`",
    ),
    ("`ringlab init --data ", "`Config::allow_founding` on `"),
    (
        "with `ringlab node",
        "by serving the closed directory with `ringlab serve`, and running `ringlab node",
    ),
    (
        "in use by another process;",
        "in use by another process, or by a `Server` of this program;",
    ),
];

pub(super) fn reword(mut error: ApiError) -> kv::Error {
    error.message = replace_phrases(error.message);
    error.into()
}

pub(super) fn reword_opening(error: Error) -> Error {
    let Error::Data { path, source } = &error else {
        return error;
    };
    match replace_phrases(source.to_string()) {
        // Other sources keep their types.
        problem if problem == source.to_string() => error,
        problem if error.is_in_use() => Error::in_use(path, &problem),
        problem => Error::data(path, problem),
    }
}

fn replace_phrases(message: String) -> String {
    let replace = |message: String, (server, library)| message.replace(server, library);
    PHRASES.into_iter().fold(message, replace)
}
