//! Who is at the other end of a connection: its name, protocol version and rights; and the commands that set them.

use std::sync::Arc;

use leasehold_transport::Role;

use super::resp::{
    self, Arguments, Frame, array, bulk, count, encode_in_order, error, excerpt, is, number, ok,
    parse_integer,
};
use super::table::unknown_subcommand;
use super::task::{Failure, SYNTAX_ERROR, take};
use crate::config::RedisClient;

/// The Redis version to report: its clients find most of what they expect.
pub(super) const REDIS_VERSION: &str = "7.4.0";
/// A short command returns the name, and many of those can be pipelined.
const NAME_BYTES_MAX: usize = 256;
const DEFAULT_USER: &[u8] = b"default";

/// The user and password in AUTH, or in HELLO with AUTH. The listener must verify them.
#[must_use]
pub fn credentials(words: &[Vec<u8>]) -> Option<(&[u8], &[u8])> {
    match words {
        [auth, password] if is(auth, "AUTH") => Some((DEFAULT_USER, password)),
        [auth, user, password] if is(auth, "AUTH") => Some((user, password)),
        [hello, _, options @ ..] if is(hello, "HELLO") => {
            // AUTH may follow SETNAME and a name, which may itself be "auth".
            let at = (0..options.len()).step_by(2).find(|&at| is(&options[at], "AUTH"))?;
            Some((options.get(at + 1)?, options.get(at + 2)?))
        }
        _ => None,
    }
}

/// AUTH or HELLO.
#[derive(Default)]
pub(super) struct Login {
    is_hello: bool,
    version: Option<u8>,
    name: Option<Vec<u8>>,
    user: Option<Vec<u8>>,
    password: Option<Vec<u8>>,
}

/// Leaves out the password.
impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login").field("user", &self.user).finish_non_exhaustive()
    }
}

impl Login {
    pub(super) fn of_auth(mut words: Arguments) -> Result<Self, Failure> {
        let (password, user) = (words.pop(), words.pop());
        if words.is_empty() {
            Ok(Self { user, password, ..Self::default() })
        } else {
            Err(SYNTAX_ERROR.into())
        }
    }

    pub(super) fn of_hello(words: Arguments) -> Result<Self, Failure> {
        let (mut words, mut login) = (words.into_iter(), Self { is_hello: true, ..Self::default() });
        login.version = match words.next().as_deref().map(parse_integer) {
            None => None,
            Some(Some(2)) => Some(2),
            Some(Some(3)) => Some(3),
            Some(Some(_)) => return Err("NOPROTO unsupported protocol version: use 2 or 3".into()),
            Some(None) => return Err("ERR Protocol version is not an integer or out of range".into()),
        };
        while let Some(option) = words.next() {
            if is(&option, "AUTH") && words.len() >= 2 {
                (login.user, login.password) = (words.next(), words.next());
            } else if is(&option, "SETNAME") && words.len() >= 1 {
                login.name = words.next().map(|name| check_name(name, "Client names")).transpose()?;
            } else {
                return Err(format!("ERR Syntax error in HELLO option '{}'", excerpt(&option)).into());
            }
        }
        Ok(login)
    }
}

/// A subcommand of CLIENT.
#[derive(Debug)]
pub(super) enum ClientCommand {
    SetName(Vec<u8>),
    GetName,
    /// Describes the client's library. Nothing here shows that.
    SetInfo,
    Id,
}

impl ClientCommand {
    pub(super) fn parse(mut words: Arguments) -> Result<Self, Failure> {
        let subcommand = words.remove(0);
        match subcommand.to_ascii_lowercase().as_slice() {
            b"setname" => {
                let [name] = take(words, "client|setname")?;
                check_name(name, "Client names").map(Self::SetName)
            }
            b"setinfo" => match take(words, "client|setinfo")? {
                [field, value] if is(&field, "lib-name") || is(&field, "lib-ver") => {
                    check_name(value, &excerpt(&field)).map(|_| Self::SetInfo)
                }
                [field, _] => Err(format!("ERR Unrecognized option '{}'", excerpt(&field)).into()),
            },
            b"getname" => take(words, "client|getname").map(|[]| Self::GetName),
            b"id" => take(words, "client|id").map(|[]| Self::Id),
            _ => Err(unknown_subcommand(&subcommand, "CLIENT SETINFO, SETNAME, GETNAME and ID")),
        }
    }
}

fn check_name(name: Vec<u8>, what: &str) -> Result<Vec<u8>, Failure> {
    if !name.iter().all(u8::is_ascii_graphic) {
        return Err(format!("ERR {what} cannot contain spaces, newlines or special characters.").into());
    }
    if name.len() > NAME_BYTES_MAX {
        return Err(format!("ERR a client's name has at most {NAME_BYTES_MAX} bytes").into());
    }
    Ok(name)
}

/// The user or the password was wrong.
#[derive(Debug)]
pub(super) struct WrongPassword;

#[derive(Debug)]
pub(super) struct Client {
    id: u64,
    /// The RESP version.
    version: u8,
    name: Vec<u8>,
    /// Who may log in; anybody if it is empty. None if the program around the session checks passwords.
    accounts: Option<Arc<[RedisClient]>>,
    /// None until it has logged in.
    role: Option<Role>,
}

impl Client {
    pub(super) fn new(id: u64, accounts: Option<Arc<[RedisClient]>>) -> Self {
        let mut client = Self { id, version: 2, name: Vec::new(), accounts, role: Some(Role::ReadWrite) };
        client.reset();
        client
    }

    /// Returns to the state of a new connection.
    pub(super) fn reset(&mut self) {
        (self.version, self.name) = (2, Vec::new());
        if self.needs_password() {
            self.role = None;
        }
    }

    pub(super) fn needs_password(&self) -> bool {
        self.accounts.as_ref().is_some_and(|accounts| !accounts.is_empty())
    }

    pub(super) fn is_logged_in(&self) -> bool {
        self.role.is_some()
    }

    pub(super) fn may_write(&self) -> bool {
        self.role.is_some_and(|role| role != Role::ReadOnly)
    }

    pub(super) fn allow_writes(&mut self, may_write: bool) {
        self.role = Some(if may_write { Role::ReadWrite } else { Role::ReadOnly });
    }

    pub(super) fn speaks_resp2(&self) -> bool {
        self.version == 2
    }

    /// Appends a reply in the client's version of the protocol.
    pub(super) fn write(&self, frame: Frame, out: &mut Vec<u8>) {
        resp::encode(frame, self.version, out);
    }

    /// Appends the reply, unless the password is wrong. A failure changes nothing.
    pub(super) fn log_in(&mut self, login: Login, out: &mut Vec<u8>) -> Result<(), WrongPassword> {
        let Login { is_hello, version, name, user, password } = login;
        let refusal = match (&user, &password) {
            (None, Some(_)) if !self.needs_password() => Some(
                "ERR AUTH <password> called without any password configured for the default user. Are you sure \
                 your configuration is correct?",
            ),
            (_, None) if !self.is_logged_in() => {
                Some("NOAUTH Authentication required: send AUTH first, or HELLO with its option AUTH")
            }
            // The program around the session has checked it.
            (_, Some(_)) if is_hello && self.accounts.is_none() => None,
            (_, Some(password)) => {
                self.authenticate(user.as_deref().unwrap_or(DEFAULT_USER), password)?;
                None
            }
            (_, None) => None,
        };
        match refusal {
            Some(refusal) => self.write(error(refusal), out),
            None if is_hello => {
                self.version = version.unwrap_or(self.version);
                self.name = name.unwrap_or_else(|| std::mem::take(&mut self.name));
                self.hello(out);
            }
            None => self.write(ok(), out),
        }
        Ok(())
    }

    fn authenticate(&mut self, user: &[u8], password: &[u8]) -> Result<(), WrongPassword> {
        if !self.needs_password() {
            return if user == DEFAULT_USER { Ok(()) } else { Err(WrongPassword) };
        }
        let mut accounts = self.accounts.as_deref().unwrap_or_default().iter();
        let account = accounts.find(|it| it.name.as_bytes() == user && it.has_password(password));
        self.role = Some(account.ok_or(WrongPassword)?.role);
        Ok(())
    }

    fn hello(&self, out: &mut Vec<u8>) {
        let pairs = vec![
            ("server", bulk("leasehold")),
            ("version", bulk(REDIS_VERSION)),
            ("proto", number(self.version.into())),
            ("id", count(self.id)),
            ("mode", bulk("standalone")),
            ("role", bulk("master")),
            ("modules", array(Vec::new())),
        ];
        encode_in_order(pairs, self.version, out);
    }

    pub(super) fn run(&mut self, command: ClientCommand) -> Frame {
        match command {
            ClientCommand::SetName(name) => {
                self.name = name;
                ok()
            }
            ClientCommand::GetName if self.name.is_empty() => Frame::Null,
            ClientCommand::GetName => bulk(self.name.clone()),
            ClientCommand::SetInfo => ok(),
            ClientCommand::Id => count(self.id),
        }
    }
}
