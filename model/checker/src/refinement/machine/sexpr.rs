//! S-expressions with source positions.

use std::fmt;

/// A line and column, both counted from 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Position {
    pub line: usize,
    /// The column, in characters.
    pub column: usize,
}

/// An error in a machine file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Wrong {
    /// The file's display name.
    pub file: String,
    pub at: Position,
    /// The problem and how to fix it.
    pub message: String,
}

impl fmt::Display for Wrong {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: {}", self.file, self.at.line, self.at.column, self.message)
    }
}

impl std::error::Error for Wrong {}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Form {
    pub at: Position,
    pub content: Content,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Content {
    /// A name or a number.
    Atom(String),
    /// A quoted string.
    Text(String),
    /// Forms between parentheses.
    List(Vec<Form>),
}

impl Form {
    pub fn atom(&self) -> Option<&str> {
        if let Content::Atom(atom) = &self.content { Some(atom) } else { None }
    }

    pub fn text(&self) -> Option<&str> {
        if let Content::Text(text) = &self.content { Some(text) } else { None }
    }

    pub fn list(&self) -> Option<&[Form]> {
        if let Content::List(forms) = &self.content { Some(forms) } else { None }
    }
}

/// An error without its file name.
pub type Unread = (Position, String);

/// Reads all forms of a text.
pub fn read(text: &str) -> Result<Vec<Form>, Unread> {
    let mut reader = Reader { letters: text.chars().peekable(), at: Position { line: 1, column: 1 } };
    let mut forms = Vec::new();
    while let Some(form) = reader.form()? {
        forms.push(form);
    }
    match reader.letters.next() {
        None => Ok(forms),
        Some(_) => Err((reader.at, "this ')' closes nothing; remove it, or add the missing '('".into())),
    }
}

struct Reader<'a> {
    letters: std::iter::Peekable<std::str::Chars<'a>>,
    at: Position,
}

impl Reader<'_> {
    fn next(&mut self) -> Option<char> {
        let letter = self.letters.next()?;
        if letter == '\n' {
            self.at = Position { line: self.at.line + 1, column: 1 };
        } else {
            self.at.column += 1;
        }
        Some(letter)
    }

    fn next_if(&mut self, wanted: impl Fn(char) -> bool) -> Option<char> {
        if self.letters.peek().copied().is_some_and(wanted) { self.next() } else { None }
    }

    fn skip_blanks_and_comments(&mut self) {
        loop {
            if self.next_if(|letter| letter == ';').is_some() {
                while self.next_if(|letter| letter != '\n').is_some() {}
            } else if self.next_if(char::is_whitespace).is_none() {
                return;
            }
        }
    }

    /// The next form; `None` at the end of input or before a ')'.
    fn form(&mut self) -> Result<Option<Form>, Unread> {
        self.skip_blanks_and_comments();
        let at = self.at;
        let content = match self.letters.peek() {
            None | Some(')') => return Ok(None),
            Some('(') => self.list(at)?,
            Some('"') => self.words(at)?,
            Some(_) => self.atom(),
        };
        Ok(Some(Form { at, content }))
    }

    fn list(&mut self, at: Position) -> Result<Content, Unread> {
        self.next();
        let mut forms = Vec::new();
        while let Some(form) = self.form()? {
            forms.push(form);
        }
        match self.next() {
            Some(_) => Ok(Content::List(forms)),
            None => Err((at, "this '(' is never closed; its ')' is missing".into())),
        }
    }

    fn words(&mut self, at: Position) -> Result<Content, Unread> {
        self.next();
        let mut text = String::new();
        while let Some(letter) = self.next() {
            // A quote within a string is escaped by doubling it.
            if letter == '"' && self.next_if(|letter| letter == '"').is_none() {
                return Ok(Content::Text(text));
            }
            text.push(letter);
        }
        Err((at, "this '\"' is never closed; to put a quote inside a string, write it twice".into()))
    }

    fn atom(&mut self) -> Content {
        let mut atom = String::new();
        while let Some(letter) =
            self.next_if(|letter| !letter.is_whitespace() && !matches!(letter, '(' | ')' | '"' | ';'))
        {
            atom.push(letter);
        }
        Content::Atom(atom)
    }
}
