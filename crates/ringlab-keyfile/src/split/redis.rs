//! Finds the keys in what redis-cli prints to a terminal.

const HOT_KEY: &str = "hot key found with counter: ";
/// Commands whose first argument is not a key.
const KEYLESS: &str = "acl auth bitop blmpop bzmpop client cluster command config debug echo eval evalsha \
    fcall flushall flushdb function hello info keys latency lmpop memory migrate object ping psubscribe publish pubsub \
    replconf scan script select sintercard slowlog subscribe unsubscribe wait xgroup xinfo xread xreadgroup zdiff zinter zmpop zunion";

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Output {
    /// Quoted keys, numbered or not.
    List,
    /// Replies of a cursor and a nested list.
    Scan,
    Monitor,
    HotKeys,
}

impl Output {
    pub(crate) fn of(head: &[u8]) -> Self {
        let head = String::from_utf8_lossy(head);
        let nests_list = |line: &str| {
            line.strip_prefix("2)")
                .is_some_and(|rest| rest.trim_start().starts_with("1) \""))
        };
        if head.contains(HOT_KEY) || head.contains("%] Hot key ") {
            Self::HotKeys
        } else if head.lines().take(3).any(|line| monitored(line).is_some()) {
            Self::Monitor
        } else if head.lines().any(nests_list) {
            Self::Scan
        } else {
            Self::List
        }
    }

    /// Returns the fields of each record on a line, or `None` if it is malformed.
    pub(super) fn records(self, line: &[u8]) -> Option<Vec<Vec<Vec<u8>>>> {
        let line = str::from_utf8(line).ok()?;
        let keys = match self {
            _ if line == "OK" || line.ends_with("(empty array)") => Vec::new(),
            Self::Scan if line.starts_with("1) ") => Vec::new(),
            Self::List | Self::Scan => strings(&line[line.find('"')?..])?,
            Self::Monitor => command_keys(&strings(monitored(line)?)?)?,
            Self::HotKeys => {
                let Some(found) = line.strip_prefix(HOT_KEY) else {
                    return Some(Vec::new());
                };
                let (counter, key) = found.split_once("keyname: ")?;
                let key = strings(key)
                    .and_then(|mut keys| keys.pop())
                    .unwrap_or_else(|| key.into());
                return Some(vec![vec![key, counter.trim().into()]]);
            }
        };
        Some(keys.into_iter().map(|key| vec![key]).collect())
    }
}

/// Returns the command in a line such as `1700000000.123456 [0 127.0.0.1:5000] "get" "a"`.
fn monitored(line: &str) -> Option<&str> {
    line.split_once(" [")?.0.parse::<f64>().ok()?;
    Some(&line[line.find("] \"")? + 2..])
}

fn command_keys(command: &[Vec<u8>]) -> Option<Vec<Vec<u8>>> {
    let (name, arguments) = command.split_first()?;
    let stride = match String::from_utf8_lossy(name).to_lowercase().as_str() {
        "mget" | "del" | "unlink" | "exists" | "touch" | "watch" => 1,
        "mset" | "msetnx" => 2,
        name if KEYLESS.split(' ').any(|keyless| keyless == name) => return Some(Vec::new()),
        _ => usize::MAX,
    };
    Some(arguments.iter().step_by(stride).cloned().collect())
}

/// Parses quoted strings with redis-cli's escapes, separated by spaces or commas.
pub(crate) fn strings(text: &str) -> Option<Vec<Vec<u8>>> {
    let (mut bytes, mut strings) = (text.bytes(), Vec::new());
    while let Some(opening) = bytes.find(|byte| !b" ,".contains(byte)) {
        let mut string = (opening == b'"').then(Vec::new)?;
        loop {
            string.push(match bytes.next()? {
                b'"' => break,
                b'\\' => unescape(&mut bytes)?,
                byte => byte,
            });
        }
        strings.push(string);
    }
    Some(strings)
}

fn unescape(bytes: &mut impl Iterator<Item = u8>) -> Option<u8> {
    Some(match bytes.next()? {
        b'x' => {
            u8::from_str_radix(str::from_utf8(&[bytes.next()?, bytes.next()?]).ok()?, 16).ok()?
        }
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'a' => 7,
        b'b' => 8,
        byte @ (b'"' | b'\\') => byte,
        _ => return None,
    })
}
