//! `model explore`: runs in a browser, opened at a counterexample.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::Args;
use model::exit::{Exit, Failure};
use model::properties::{PROPERTIES, is_skipped};
use model::scope::Scope;
use model::tell::explore::export::export_recorded;
use model::tell::explore::recorded::Explorer;
use model::tell::explore::server::{Pages, World};
use model::tell::explore::{self, DEFAULT_SCOPE, Error};
use model::tell::recorded::{Recorded, SavedRun, Source};
use model::tell::report::grouped;
use model::tell::saved::Saved;

use super::skip::Skipped;
use super::{Rules, print, program, reductions, scope_named};

/// The command line of `model explore`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The scope, by its name or as a .toml file (default: the variant's own, or paxos-lease-cut)
    scope: Option<String>,
    /// Inject this known bug, and open its counterexample
    #[arg(long, value_name = "NAME")]
    variant: Option<String>,
    /// Open a trace that `check`, `simulate` or `decisions` has saved
    #[arg(long, value_name = "FILE", conflicts_with_all = ["scope", "variant", "no_reductions"])]
    path: Option<PathBuf>,
    /// Do not check these properties, such as refinement; a saved trace also skips those that its check skipped
    #[arg(long, value_name = "PROPERTY", value_delimiter = ',')]
    skip: Vec<String>,
    /// Write a self-contained page that works offline
    #[arg(long, value_name = "FILE", conflicts_with = "address")]
    export: Option<PathBuf>,
    /// Where to serve the pages
    #[arg(long, default_value = "127.0.0.1:3000")]
    address: SocketAddr,
    /// Explore without reductions
    #[arg(long)]
    no_reductions: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let file = match arguments
        .path
        .as_deref()
        .map(|path| SavedRun::read(path).map(|run| (path, run)))
        .transpose()?
    {
        Some((_, SavedRun::Recorded(run))) => return recorded(*run, arguments),
        Some((path, SavedRun::InScope(run))) => Some((path, *run)),
        None => None,
    };
    let world = || file.map_or_else(|| named(arguments), |(path, run)| saved(path, run, arguments));
    if let Some(file) = &arguments.export {
        return export(&world()?, file);
    }
    let listener = explore::listen(arguments.address).map_err(failure)?;
    let address = listener.local_addr().unwrap_or(arguments.address);
    let pages = Pages::new(world()?);
    let (explorer, own) = (pages.explorer_link().map_err(failure)?, pages.link().map_err(failure)?);
    print(&format!(
        "stateright's Explorer:  http://{address}{explorer}\nLeasehold's own page:   http://{address}{own}\n"
    ))?;
    if arguments.scope.is_none() && arguments.variant.is_none() && arguments.path.is_none() {
        eprintln!(
            "This is the scope {DEFAULT_SCOPE}, with leases and values. `{0} explore SCOPE` opens another, and `{0} check --list` names them.",
            program()
        );
    }
    eprintln!("Open a link in a browser; Ctrl-C ends the server.");
    leave_foreign_files()?;
    pages.serve(&listener).map_err(failure)?;
    Ok(Exit::Done)
}

/// Serves a run that has no scope.
fn recorded(mut run: Recorded, arguments: &Arguments) -> Result<Exit, Failure> {
    let more = Skipped::named(&[], &arguments.skip)?;
    let run = match &mut run.source {
        Source::Replicas { skipped, .. } if !arguments.skip.is_empty() => {
            skipped.extend(more.names().map(String::from));
            Recorded::take(&run.source, run.variant.as_deref())
        }
        _ => run.reopened(),
    };
    let run = run.map_err(|what| Failure::new(Exit::Runtime, what))?;
    if let Some(file) = &arguments.export {
        return write_page(file, &export_recorded(&run));
    }
    let listener = explore::listen(arguments.address).map_err(failure)?;
    let address = listener.local_addr().unwrap_or(arguments.address);
    leave_foreign_files()?;
    let explorer = Explorer::start(run).map_err(failure)?;
    print(&format!("stateright's Explorer:  http://{address}{}\n", explorer.link()))?;
    eprintln!("Open the link in a browser; Ctrl-C ends the server.");
    explorer.serve(&listener);
    Ok(Exit::Done)
}

/// Changes to a directory without a folder `ui`, whose files stateright would serve in place of its own.
fn leave_foreign_files() -> Result<(), Failure> {
    let own = std::env::current_exe().unwrap_or_default();
    let mut directories = [Path::new("/")].into_iter().chain(own.ancestors().skip(1));
    if directories.any(|path| !path.join("ui").exists() && std::env::set_current_dir(path).is_ok()) {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Runtime,
        "stateright would serve the files in /ui in place of its own; rename that folder",
    ))
}

fn export(world: &World, file: &Path) -> Result<Exit, Failure> {
    world.opened().map_err(failure)?;
    if world.exports_all_states() {
        eprintln!("Exploring every state of {} …", world.system.scope.name);
    }
    write_page(file, &world.export().map_err(|what| Failure::new(Exit::Usage, what))?)
}

fn write_page(file: &Path, page: &str) -> Result<Exit, Failure> {
    std::fs::write(file, page)
        .map_err(|error| Failure::new(Exit::Runtime, format!("{}: {error}", file.display())))?;
    let size = grouped(page.len().div_ceil(1000));
    eprintln!("Wrote {} ({size} kB). Open it in a browser; it needs no network.", file.display());
    Ok(Exit::Done)
}

/// The scope and variant named on the command line.
fn named(arguments: &Arguments) -> Result<World, Failure> {
    let rules = Rules::named(arguments.variant.as_deref())?;
    let default = rules.0.map_or(DEFAULT_SCOPE, |description| description.scope);
    let mut scope =
        rules.scope(&scope_named(arguments.scope.as_deref().unwrap_or(default))?, arguments.no_reductions);
    skip(&mut scope, arguments)?;
    if let Some(property) =
        rules.0.and_then(|description| description.violates).filter(|violates| !is_skipped(&scope, violates))
    {
        eprintln!(
            "Searching {} for a state that violates '{}' …",
            scope.name,
            model::tell::violations::called(property)
        );
    }
    Ok(World::new(&scope, rules.variant(), reductions(arguments.no_reductions)))
}

/// The scope and the run of a file.
fn saved(path: &Path, mut saved: Saved, arguments: &Arguments) -> Result<World, Failure> {
    skip(&mut saved.scope.bounds, arguments)?;
    World::saved(&saved).map_err(|what| Failure::new(Exit::Runtime, format!("{}: {what}", path.display())))
}

/// Adds the properties of `--skip` to those that a scope skips.
fn skip(scope: &mut Scope, arguments: &Arguments) -> Result<(), Failure> {
    let skipped = PROPERTIES.iter().map(|property| property.name).filter(|name| is_skipped(scope, name));
    let names: Vec<_> = skipped.map(String::from).chain(arguments.skip.iter().cloned()).collect();
    *scope = Skipped::named(&[], &names)?.leave_out_of(scope.clone());
    Ok(())
}

fn failure(error: Error) -> Failure {
    let exit = if matches!(error, Error::Survived) { Exit::Survived } else { Exit::Runtime };
    Failure::new(exit, error)
}
