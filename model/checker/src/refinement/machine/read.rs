//! Parses and checks a machine file. The forms of `spec/proof/*.machine` are:
//!
//! ```text
//! (machine NAME "one sentence")                       ; first form, once
//! (sort NAME "what it is")
//! (function NAME (SORT ...) SORT "doc")               ; rigid: the same before and after
//! (state NAME (SORT ...) SORT "doc")                  ; changes
//! (define NAME ((VARIABLE SORT) ...) SORT "doc" TERM) ; a macro
//! (axiom NAME "doc" TERM)                             ; about rigid functions
//! (initially NAME TERM)                               ; about the first state
//! (action NAME ((VARIABLE SORT) ...) "which handler does this"
//!   (guard NAME "rule or handler that it stands for" TERM) ...
//!   (set STATE ((VARIABLE SORT) ...) TERM) ...)       ; over the state before
//! (never NAME ((VARIABLE SORT) ...) "what it would be" ; an action, and the property that its guards never all hold
//!   (by INVARIANT ...) GUARD-OR-SET ...)
//! (invariant NAME "doc" (by INVARIANT ...) TERM)      ; every action keeps it, if it and those after `by` held before
//! (property NAME "doc" (by INVARIANT ...) TERM)       ; follows from axioms and the invariants after `by`
//! (lemma NAME "doc" TERM)                             ; follows from axioms
//! ```
//!
//! Terms use SMT-LIB syntax. Names must be declared before use, except after `by`. An empty `by` can be omitted.

use super::ast::{
    Action, Declared, Definition, Machine, Node, Operator, Quantifier, Set, Sort, Statement, Symbol, Term,
};
use super::sexpr::{self, Form, Position, Unread, Wrong};
use super::terms::{Names, identifier, sort_named};

/// Parses a machine. `file` is the file's display name.
pub fn read(file: &str, text: &str) -> Result<Machine, Wrong> {
    match machine(text) {
        Ok(machine) => Ok(Machine { file: file.into(), text: text.into(), ..machine }),
        Err((at, message)) => Err(Wrong { file: file.into(), at, message }),
    }
}

fn machine(text: &str) -> Result<Machine, Unread> {
    let mut machine = Machine::default();
    let forms = sexpr::read(text)?;
    let first = forms.first().map_or(Position { line: 1, column: 1 }, |form| form.at);
    for form in &forms {
        machine.form(form)?;
    }
    for form in &forms {
        machine.form_by(form)?;
    }
    if machine.name.is_empty() {
        return Err((first, "a file begins with (machine NAME \"one sentence\")".into()));
    }
    Ok(machine)
}

fn words(form: &Form) -> Result<String, Unread> {
    form.text().map(Into::into).ok_or_else(|| (form.at, "expected a string in quotes".into()))
}

/// Parses a name that is only a label.
fn title(form: &Form) -> Result<String, Unread> {
    form.atom().map(Into::into).ok_or_else(|| (form.at, "expected a name".into()))
}

impl Machine {
    fn form(&mut self, form: &Form) -> Result<(), Unread> {
        let Some((head, rest)) = form.list().and_then(<[Form]>::split_first) else {
            return Err((form.at, "expected a form, such as (sort server \"what it is\")".into()));
        };
        let kind = head.atom().unwrap_or_default();
        if self.name.is_empty() && kind != "machine" {
            return Err((form.at, "a file begins with (machine NAME \"one sentence\")".into()));
        }
        match (kind, rest) {
            ("machine", [name, doc]) => self.begin(name, doc),
            ("sort", [name, doc]) => self.sort(name, doc),
            ("function", rest @ [_, _, _, _]) => self.function(false, rest),
            ("state", rest @ [_, _, _, _]) => self.function(true, rest),
            ("define", [name, parameters, sort, doc, body]) => {
                self.definition(name, parameters, sort, doc, body)
            }
            ("axiom", [name, doc, term]) => self.axiom(name, doc, term),
            ("initially", [name, term]) => self.beginning(name, term),
            ("action", [name, parameters, doc, rest @ ..]) => self.add_action(name, parameters, doc, rest),
            ("never", [name, parameters, doc, rest @ ..]) => {
                let body = &rest[usize::from(rest.first().is_some_and(is_by))..];
                self.add_action(name, parameters, doc, body)?;
                self.properties.extend(self.actions.last().map(|action| never_enabled(action, form.at)));
                Ok(())
            }
            ("invariant" | "property" | "lemma", [name, doc, term])
            | ("invariant" | "property", [name, doc, _, term]) => self.goal(kind, name, doc, term),
            _ => Err((form.at, shape(kind))),
        }
    }

    fn begin(&mut self, name: &Form, doc: &Form) -> Result<(), Unread> {
        if !self.name.is_empty() {
            return Err((name.at, format!("this file already declares the machine {}", self.name)));
        }
        (self.name, self.doc) = (title(name)?, words(doc)?);
        Ok(())
    }

    fn sort(&mut self, name: &Form, doc: &Form) -> Result<(), Unread> {
        let declared = Declared { name: self.new_name(name)?, doc: words(doc)? };
        self.sorts.push(declared);
        Ok(())
    }

    fn function(&mut self, state: bool, forms: &[Form]) -> Result<(), Unread> {
        let [name, arguments, result, doc] = forms else { return Ok(()) };
        let sorts = arguments.list().ok_or_else(|| (arguments.at, "write (SORT ...) here".to_string()))?;
        let symbol = Symbol {
            name: self.new_name(name)?,
            arguments: sorts.iter().map(|sort| sort_named(self, sort)).collect::<Result<_, _>>()?,
            result: sort_named(self, result)?,
            doc: words(doc)?,
            state,
        };
        self.symbols.push(symbol);
        Ok(())
    }

    fn definition(
        &mut self,
        name: &Form,
        parameters: &Form,
        sort: &Form,
        doc: &Form,
        body: &Form,
    ) -> Result<(), Unread> {
        let (name, doc) = (self.new_name(name)?, words(doc)?);
        let sort = sort_named(self, sort)?;
        let mut names = Names { machine: self, variables: Vec::new() };
        let parameters = names.bind(parameters)?;
        let body = names.term_of(body, sort)?;
        let mentions = self.mentions(&body);
        self.definitions.push(Definition { name, parameters, doc, body, mentions });
        Ok(())
    }

    /// Parses a statement without free variables.
    fn statement(&self, name: &Form, doc: String, term: &Form) -> Result<Statement, Unread> {
        let term = Names { machine: self, variables: Vec::new() }.term_of(term, Sort::Bool)?;
        Ok(Statement { name: title(name)?, doc, term, by: Vec::new() })
    }

    /// Like `statement`, but rejects one that mentions state.
    fn rigid(&self, name: &Form, doc: &Form, term: &Form) -> Result<Statement, Unread> {
        let statement = self.statement(name, words(doc)?, term)?;
        match self.mentions(&statement.term).first() {
            None => Ok(statement),
            Some(&symbol) => {
                let message = format!(
                    "only rigid functions are allowed here, but {} is state",
                    self.symbols[symbol].name
                );
                Err((term.at, message))
            }
        }
    }

    fn axiom(&mut self, name: &Form, doc: &Form, term: &Form) -> Result<(), Unread> {
        let axiom = self.rigid(name, doc, term)?;
        fresh(name, &self.axioms)?;
        self.axioms.push(axiom);
        Ok(())
    }

    fn beginning(&mut self, name: &Form, term: &Form) -> Result<(), Unread> {
        let statement = self.statement(name, String::new(), term)?;
        fresh(name, &self.initially)?;
        self.initially.push(statement);
        Ok(())
    }

    fn goal(&mut self, kind: &str, name: &Form, doc: &Form, term: &Form) -> Result<(), Unread> {
        self.new_title(name)?;
        match kind {
            "invariant" => self.invariants.push(self.statement(name, words(doc)?, term)?),
            "property" => self.properties.push(self.statement(name, words(doc)?, term)?),
            _ => self.lemmas.push(self.rigid(name, doc, term)?),
        }
        Ok(())
    }

    fn add_action(
        &mut self,
        name: &Form,
        parameters: &Form,
        doc: &Form,
        rest: &[Form],
    ) -> Result<(), Unread> {
        self.new_title(name)?;
        let mut names = Names { machine: self, variables: Vec::new() };
        let parameters = names.bind(parameters)?;
        let mut action =
            Action { name: title(name)?, parameters, doc: words(doc)?, guards: Vec::new(), sets: Vec::new() };
        for form in rest {
            match form.list() {
                Some([kind, name, doc, term]) if kind.atom() == Some("guard") => {
                    fresh(name, &action.guards)?;
                    let term = names.term_of(term, Sort::Bool)?;
                    action.guards.push(Statement {
                        name: title(name)?,
                        doc: words(doc)?,
                        term,
                        by: Vec::new(),
                    });
                }
                Some([kind, state, variables, term]) if kind.atom() == Some("set") => {
                    let set = names.set(state, variables, term)?;
                    if action.sets.iter().any(|other| other.symbol == set.symbol) {
                        let message =
                            "this action already sets that state; combine both changes in one 'set'";
                        return Err((state.at, message.into()));
                    }
                    action.sets.push(set);
                }
                _ => {
                    let message =
                        "write (guard NAME \"doc\" TERM) or (set STATE ((NAME SORT) ...) TERM) here";
                    return Err((form.at, message.into()));
                }
            }
        }
        self.actions.push(action);
        Ok(())
    }

    /// Resolves the `by` list of an invariant or property, once all invariants are known.
    fn form_by(&mut self, form: &Form) -> Result<(), Unread> {
        let (kind, name, by) = match form.list() {
            Some([kind, name, _, by, _]) if matches!(kind.atom(), Some("invariant" | "property")) => {
                (kind, name, by)
            }
            Some([kind, name, _, _, by, ..]) if kind.atom() == Some("never") && is_by(by) => (kind, name, by),
            _ => return Ok(()),
        };
        let wrong = |at| (at, "write (by INVARIANT ...) here, or leave it out".to_string());
        let (word, names) = by.list().and_then(<[Form]>::split_first).ok_or_else(|| wrong(by.at))?;
        if word.atom() != Some("by") {
            return Err(wrong(by.at));
        }
        let invariant = |form: &Form| {
            let found = self.invariants.iter().position(|it| Some(it.name.as_str()) == form.atom());
            found.ok_or_else(|| (form.at, "no such invariant; 'by' names invariants".to_string()))
        };
        let by: Vec<_> = names.iter().map(invariant).collect::<Result<_, _>>()?;
        let all = if kind.atom() == Some("invariant") { &mut self.invariants } else { &mut self.properties };
        let stated = all.iter_mut().find(|it| Some(it.name.as_str()) == name.atom());
        stated.into_iter().for_each(|stated| stated.by.clone_from(&by));
        Ok(())
    }

    /// Parses an unused name for a sort, function or definition.
    fn new_name(&self, form: &Form) -> Result<String, Unread> {
        let name = identifier(form)?;
        if self.names_a_term(&name) || self.sorts.iter().any(|sort| sort.name == name) {
            return Err((form.at, format!("'{name}' is already declared; choose another name")));
        }
        Ok(name)
    }

    /// Whether a function or definition has this name.
    pub(super) fn names_a_term(&self, name: &str) -> bool {
        self.symbol(name).is_some() || self.definitions.iter().any(|definition| definition.name == name)
    }

    /// Checks that the name of an action or proof goal is unused.
    fn new_title(&self, form: &Form) -> Result<(), Unread> {
        let name = title(form)?;
        if self.actions.iter().any(|action| action.name == name) {
            return Err((
                form.at,
                format!("an earlier action is already called '{name}'; choose another name"),
            ));
        }
        [&self.invariants, &self.properties, &self.lemmas].into_iter().try_for_each(|all| fresh(form, all))
    }
}

impl Names<'_> {
    fn set(&mut self, state: &Form, variables: &Form, term: &Form) -> Result<Set, Unread> {
        let name = state.atom().unwrap_or_default();
        let machine = self.machine;
        let symbol = machine.symbol(name).filter(|&symbol| machine.symbols[symbol].state);
        let symbol = symbol.ok_or_else(|| {
            (state.at, "only a name that an earlier 'state' declares can be set".to_string())
        })?;
        let outside = self.variables.len();
        let bound = self.bind(variables)?;
        let sorts: Vec<_> = bound.iter().map(|variable| variable.sort).collect();
        let declared = &machine.symbols[symbol];
        if sorts != declared.arguments {
            let wanted: Vec<_> = declared.arguments.iter().map(|&sort| machine.sort_name(sort)).collect();
            return Err((variables.at, format!("{name} is over ({})", wanted.join(" "))));
        }
        let term = self.term_of(term, declared.result)?;
        self.variables.truncate(outside);
        Ok(Set { symbol, variables: bound, term })
    }
}

fn is_by(form: &Form) -> bool {
    form.list().and_then(<[Form]>::first).and_then(Form::atom) == Some("by")
}

/// The property that no arguments satisfy all guards of an action. Only such a property shares its name with an action.
fn never_enabled(action: &Action, at: Position) -> Statement {
    let formula = |node: Node| Term { node, sort: Sort::Bool, at };
    let guards = action.guards.iter().map(|guard| guard.term.clone());
    let enabled = guards.reduce(|all, next| formula(Node::Operation(Operator::And, vec![all, next])));
    let mut term = formula(enabled.map_or(Node::Truth(false), |it| Node::Operation(Operator::Not, vec![it])));
    if !action.parameters.is_empty() {
        term = formula(Node::Quantified(Quantifier::All, action.parameters.clone(), Box::new(term)));
    }
    Statement { name: action.name.clone(), doc: format!("never: {}", action.doc), term, by: Vec::new() }
}

fn fresh(name: &Form, others: &[Statement]) -> Result<(), Unread> {
    match others.iter().find(|other| Some(other.name.as_str()) == name.atom()) {
        None => Ok(()),
        Some(other) => Err((name.at, format!("'{}' is already declared; choose another name", other.name))),
    }
}

/// An error message showing the syntax of this kind of form.
fn shape(kind: &str) -> String {
    let wanted = match kind {
        "machine" => "(machine NAME \"one sentence\")",
        "sort" => "(sort NAME \"what it is\")",
        "function" => "(function NAME (SORT ...) SORT \"doc\")",
        "state" => "(state NAME (SORT ...) SORT \"doc\")",
        "define" => "(define NAME ((VARIABLE SORT) ...) SORT \"doc\" TERM)",
        "axiom" => "(axiom NAME \"doc\" TERM)",
        "initially" => "(initially NAME TERM)",
        "action" => "(action NAME ((VARIABLE SORT) ...) \"doc\" GUARD-OR-SET ...)",
        "never" => "(never NAME ((VARIABLE SORT) ...) \"doc\" (by INVARIANT ...) GUARD-OR-SET ...)",
        "invariant" => "(invariant NAME \"doc\" (by INVARIANT ...) TERM)",
        "property" => "(property NAME \"doc\" (by INVARIANT ...) TERM)",
        "lemma" => "(lemma NAME \"doc\" TERM)",
        _ => {
            return format!(
                "unknown form '{kind}'; expected machine, sort, function, state, define, axiom, initially, \
                 action, never, invariant, property or lemma"
            );
        }
    };
    format!("this form is written {wanted}")
}
