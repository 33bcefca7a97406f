//! stateright's own server, and our changes to its page.
//!
//! That page asks for each step of a path in turn, and gets a diagram with each possible next step, which takes minutes for a long trace.
//! So `ui.js` asks our server for a whole [`Trace`] at once, and then for the [`Selected`] step. The next steps come from stateright.

use std::fmt::Debug;
use std::hash::{BuildHasher, Hash, RandomState};
use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::thread;
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;
use stateright::Model;

use super::{Error, listen};
use crate::tell::diagram::Picture;
use crate::tell::explore::platform::HAS_LOOPBACK_NETWORK;
use crate::tell::html::escaped;

/// What is replaced in the page and in its script.
const CHANGES: [(&str, &str); 6] = [
    ("</head>", concat!("<style>\n", include_str!("ui.css"), "</style></head>")),
    (
        r#"<script src="app.js">"#,
        concat!("<script>\n", include_str!("ui.js"), r#"</script><script src="app.js">"#),
    ),
    ("window.onhashchange = prepareView;", "window.onhashchange = () => showLink(app);"),
    // The list begins with two entries that are not steps.
    (r#"<ol class="path-list""#, r#"<ol start="-1" class="path-list""#),
    // The page says this of every action without a next state. Each is given its true reason instead.
    ("Action ignored by model", "The search does not follow this step"),
    // It says this of every property without a verdict, also while no search runs.
    ("🔎 Searching: ", "No verdict yet: "),
];

/// The answer to `/.trace/PATH`: the steps of a link, as far as they are possible.
#[derive(Serialize)]
pub(super) struct Trace {
    /// The initial state, and then each step.
    pub(super) steps: Vec<Listed>,
    #[serde(flatten)]
    pub(super) picture: Picture,
}

/// A step in the page's list, with the fields that stateright's script expects.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Listed {
    pub(super) action_index: usize,
    pub(super) action: String,
    /// Equal only for equal states.
    pub(super) state: String,
    pub(super) properties: Vec<Value>,
}

/// The answer to `/.step/PATH`: the last step of a path, and the state after it.
#[derive(Serialize)]
pub(super) struct Selected {
    /// In HTML.
    pub(super) explanation: String,
    pub(super) state: String,
    /// Every field of the state, if the model can list them.
    pub(super) complete: Option<String>,
    pub(super) properties: Vec<Value>,
}

/// The path in a URL such as `/.states/0/3/1`, if the URL is of this route.
pub(super) fn path_in<'a>(url: &'a str, route: &str) -> Option<&'a str> {
    let path = url.strip_prefix(route).filter(|it| it.is_empty() || it.starts_with('/'))?;
    path.chars().all(|letter| letter == '/' || letter.is_ascii_digit()).then(|| path.trim_matches('/'))
}

/// Whether a URL asks for steps.
pub(super) fn is_of_steps(url: &str) -> bool {
    ["/.states", "/.trace", "/.step"].iter().any(|route| path_in(url, route).is_some())
}

/// The parts of an [explanation](Selected::explanation), in the order in which they are read.
#[derive(Default)]
pub(super) struct Explanation {
    /// The name of each property that is violated, where, and why.
    pub(super) violations: Vec<(String, &'static str, String)>,
    /// The step's number, and its lines. None in the initial state.
    pub(super) step: Option<(usize, Vec<String>)>,
    pub(super) notes: Vec<String>,
    pub(super) key: Vec<String>,
}

impl Explanation {
    /// The long account of a failure of progress comes last.
    pub(super) fn html(&self) -> String {
        let paragraph = |html: &str| format!("<p class='told'>{html}</p>");
        let (mut html, mut accounts) = (String::new(), String::new());
        for (name, place, why) in &self.violations {
            let why = escaped(why);
            let (first, rest) = why.split_once('\n').unwrap_or((&why, ""));
            html += &paragraph(&format!("⚠️ Violated {place}: <b>{}</b>. {first}", escaped(name)));
            accounts += &paragraph(rest);
        }
        if let Some((number, lines)) = &self.step {
            html += &paragraph(&format!("<b>Step {number}</b>, {}.", escaped(&lines.join("; "))));
        }
        html.extend(self.notes.iter().map(|note| paragraph(&escaped(note))));
        let key: String = self.key.iter().map(|note| format!("<li>{}</li>", escaped(note))).collect();
        format!(
            "{html}<details class='told'><summary>How the trace starts, and how to read it</summary><ul>{key}</ul></details>{accounts}"
        )
    }
}

/// Starts stateright's own server of a model, and returns its address.
pub(super) fn start<M>(model: M) -> Result<SocketAddr, Error>
where
    M: Model<
            Action: Debug + Send + Sync + Clone + PartialEq,
            State: Debug + Hash + Send + Sync + Clone + PartialEq,
        > + Send
        + Sync
        + 'static,
{
    let address = spare()?;
    let explorer = thread::spawn(move || drop(model.checker().serve(address)));
    while let Err(error) = TcpStream::connect(address) {
        if explorer.is_finished() {
            return Err(Error::Address(address, error));
        }
        thread::sleep(Duration::from_millis(5));
    }
    Ok(address)
}

/// An address for stateright's own server, which cannot choose one. That server checks no header, so its address is a random one of
/// the loopback network, which no other site can guess.
fn spare() -> Result<SocketAddr, Error> {
    let [first, second, third, ..] = RandomState::new().hash_one(()).to_le_bytes();
    let hidden = Ipv4Addr::new(127, first.clamp(1, 254), second, third);
    let any = SocketAddr::from((if HAS_LOOPBACK_NETWORK { hidden } else { Ipv4Addr::LOCALHOST }, 0));
    listen(any)?.local_addr().map_err(|error| Error::Address(any, error))
}

/// Sends a request to stateright's server. Returns the status and the body, with our changes to the page.
pub(super) fn ask(server: SocketAddr, method: &str, url: &str) -> std::io::Result<(u16, Vec<u8>)> {
    let mut stream = TcpStream::connect(server)?;
    // In HTTP/1.0 the response ends when the connection closes.
    write!(stream, "{method} {url} HTTP/1.0\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(ErrorKind::UnexpectedEof)?;
    let status =
        head.split(' ').nth(1).and_then(|status| status.parse().ok()).ok_or(ErrorKind::InvalidData)?;
    let changes = CHANGES.iter().filter(|_| ["/", "/app.js"].contains(&url));
    Ok((status, changes.fold(body.to_owned(), |body, (old, new)| body.replace(old, new)).into()))
}

/// The body of an answer.
pub(super) fn json(answer: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(answer).expect("it has string keys only")
}
