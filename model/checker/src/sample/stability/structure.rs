//! The state of `stability.machine` in one run. Its sorts grow as views, requests and updates appear.

use std::sync::LazyLock;

use spec::View;

use crate::refinement::interpret::{Value, World, each};
use crate::refinement::machine::ast::{Machine, Sort, Statement};
use crate::refinement::named;
use crate::sample::setting::Setting;

static MACHINE: LazyLock<Machine> = LazyLock::new(|| named("stability"));

/// More than any run has servers. Only `arrived` has two arguments, and its first is a server.
const SERVERS: u64 = 8;

pub(super) struct Structure<'a> {
    setting: &'a Setting,
    /// The values of each symbol, by the [`place`] of its arguments. Missing ones are false or zero.
    tables: Vec<Vec<Value>>,
    /// The elements of each sort.
    domains: Vec<Vec<u64>>,
    views: Vec<View>,
}

fn place(arguments: &[Value]) -> usize {
    let place = arguments.iter().rev().fold(0, |place, it| place * SERVERS + it.element());
    usize::try_from(place).expect("a run has few elements")
}

fn symbol(name: &str) -> usize {
    MACHINE.symbol(name).unwrap_or_else(|| panic!("the machine has no symbol '{name}'"))
}

impl<'a> Structure<'a> {
    /// A structure with the servers and the times of a setting.
    pub(super) fn new(setting: &'a Setting) -> Self {
        let (tables, domains) =
            (vec![Vec::new(); MACHINE.symbols.len()], vec![Vec::new(); MACHINE.sorts.len()]);
        let mut it = Self { setting, tables, domains, views: Vec::new() };
        it.domain("server").extend(setting.timely.iter().map(|server| u64::from(server.0)));
        let times = [
            ("delay", setting.delay),
            ("sync", setting.sync),
            ("lateness", setting.lateness),
            ("interval", setting.config.renew_interval.0),
            ("term", setting.config.lease_term.0),
        ];
        times.into_iter().for_each(|(name, time)| it.set(name, &[], Value::Number(time)));
        it
    }

    fn domain(&mut self, sort: &str) -> &mut Vec<u64> {
        &mut self.domains
            [MACHINE.sorts.iter().position(|it| it.name == sort).expect("the machine has the sort")]
    }

    /// A new element of a sort.
    pub(super) fn add(&mut self, sort: &str) -> Value {
        let domain = self.domain(sort);
        let element = domain.len() as u64;
        domain.push(element);
        Value::Element(element)
    }

    /// The element that stands for a view.
    pub(super) fn view(&mut self, view: View) -> Value {
        if let Some(known) = self.views.iter().position(|&it| it == view) {
            return Value::Element(known as u64);
        }
        self.views.push(view);
        let element = self.add("view");
        self.set("own", &[element], Value::Truth(view.leader == self.setting.leader()));
        element
    }

    pub(super) fn get(&self, name: &str, arguments: &[Value]) -> Value {
        self.says(symbol(name), arguments)
    }

    pub(super) fn set(&mut self, name: &str, arguments: &[Value], value: Value) {
        self.store(symbol(name), place(arguments), value);
    }

    fn store(&mut self, symbol: usize, place: usize, value: Value) {
        let table = &mut self.tables[symbol];
        table.resize(table.len().max(place + 1), Value::none(MACHINE.symbols[symbol].result));
        table[place] = value;
    }

    /// Checks that the theorem is about this setting and this state.
    pub(super) fn check_start(&self) -> Result<(), String> {
        match self.first_false(&MACHINE.axioms, &[]).or_else(|| self.first_false(&MACHINE.initially, &[])) {
            Some(it) => {
                Err(format!("the run does not meet the assumption '{}' of {}", it.name, MACHINE.file))
            }
            None => Ok(()),
        }
    }

    fn first_false<'s>(&self, statements: &'s [Statement], arguments: &[Value]) -> Option<&'s Statement> {
        statements.iter().find(|it| !self.value(&it.term, &mut arguments.to_vec()).holds())
    }

    /// Takes an action, unless a guard refuses it.
    pub(super) fn take(&mut self, name: &str, arguments: &[Value]) -> Result<(), String> {
        let action = MACHINE.action(name).unwrap_or_else(|| panic!("the machine has no action '{name}'"));
        if let Some(guard) = self.first_false(&action.guards, arguments) {
            return Err(format!(
                "{} refuses the last step by its guard {name}:{} ({})",
                MACHINE.file, guard.name, guard.doc
            ));
        }
        let mut values = Vec::new();
        for set in &action.sets {
            let sorts: Vec<Sort> = set.variables.iter().map(|variable| variable.sort).collect();
            each(self, &sorts, &mut arguments.to_vec(), &mut |bound| {
                values.push((set.symbol, place(&bound[arguments.len()..]), self.value(&set.term, bound)));
                true
            });
        }
        values.into_iter().for_each(|(symbol, place, value)| self.store(symbol, place, value));
        Ok(())
    }
}

impl World for Structure<'_> {
    fn machine(&self) -> &Machine {
        &MACHINE
    }

    fn says(&self, symbol: usize, arguments: &[Value]) -> Value {
        self.tables[symbol].get(place(arguments)).copied().unwrap_or_else(|| match &MACHINE.symbols[symbol] {
            it if it.name == "below" => {
                Value::Truth(self.views[place(&arguments[..1])] < self.views[place(&arguments[1..])])
            }
            it => Value::none(it.result),
        })
    }

    fn elements(&self, sort: usize) -> Vec<u64> {
        self.domains[sort].clone()
    }
}
