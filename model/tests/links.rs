//! Checks the repository's Markdown pages: every relative link and anchor resolves, and the manual's index leads to
//! every page.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const INDEX: &str = "docs/README.md";

/// What a page offers to link to, and what it links to.
#[derive(Default)]
struct Page {
    anchors: BTreeSet<String>,
    /// The relative destinations of its links and images.
    links: Vec<String>,
}

impl Page {
    fn parse(text: &str) -> Self {
        let mut page = Self::default();
        let mut heading: Option<String> = None;
        for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Heading { .. }) => heading = Some(String::new()),
                Event::Text(words) | Event::Code(words) => {
                    if let Some(heading) = &mut heading {
                        heading.push_str(&words);
                    }
                }
                Event::End(TagEnd::Heading(_)) => page.add_anchor(&heading.take().unwrap_or_default()),
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. })
                    if !dest_url.contains(':') =>
                {
                    page.links.push(dest_url.into_string());
                }
                _ => {}
            }
        }
        page
    }

    /// Names a heading as GitHub does: in lower case, without punctuation, and numbered if the name is taken.
    fn add_anchor(&mut self, heading: &str) {
        let mut name = heading.to_lowercase().replace(' ', "-");
        name.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
        let (mut anchor, mut repeats) = (name.clone(), 0);
        while !self.anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{name}-{repeats}");
        }
    }
}

/// The path from the root and the anchor that `link` names on the page `from`. `None` if it leaves the repository.
fn resolve<'a>(from: &str, link: &'a str) -> Option<(String, Option<&'a str>)> {
    let (path, anchor) = link.split_once('#').map_or((link, None), |(path, anchor)| (path, Some(anchor)));
    if path.is_empty() {
        return Some((from.to_owned(), anchor));
    }
    let mut parts: Vec<&str> = if path.starts_with('/') { Vec::new() } else { from.split('/').collect() };
    parts.pop();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => _ = parts.pop()?,
            _ => parts.push(part),
        }
    }
    Some((parts.join("/"), anchor))
}

/// Files and pages, by their paths from the root.
struct Repository {
    files: BTreeSet<String>,
    pages: BTreeMap<String, Page>,
}

/// What git tracks, so that a link to a file that only this checkout has is broken.
fn tracked_files(root: &Path) -> BTreeSet<String> {
    let listed = Command::new("git").args(["ls-files", "-z"]).current_dir(root).output();
    let listed = listed.expect("git can be started");
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    let names = String::from_utf8(listed.stdout).expect("the paths are UTF-8");
    names.split_terminator('\0').filter(|file| root.join(file).exists()).map(String::from).collect()
}

/// The files of an unpacked archive, without what cargo has built there.
fn archived_files(root: &Path) -> BTreeSet<String> {
    let (mut files, mut folders) = (BTreeSet::new(), vec![String::new()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder)).unwrap().map(Result::unwrap) {
            let path = format!("{folder}{}", entry.file_name().display());
            if !entry.path().is_dir() {
                files.insert(path);
            } else if entry.file_name() != "target" && !entry.path().join("CACHEDIR.TAG").exists() {
                folders.push(path + "/");
            }
        }
    }
    files
}

impl Repository {
    fn read() -> Self {
        let root = Path::new(ROOT);
        let files = if root.join(".git").exists() { tracked_files(root) } else { archived_files(root) };
        assert!(files.contains(INDEX), "{INDEX} is not among the files");
        // A release's records are never edited, and a symbolic link repeats a page that is checked in its own place.
        let pages = files
            .iter()
            .filter(|file| file.ends_with(".md") && !file.contains("tests/golden/"))
            .filter(|file| !root.join(file).is_symlink())
            .map(|file| (file.clone(), Page::parse(&fs::read_to_string(root.join(file)).expect(file))))
            .collect();
        Self { files, pages }
    }

    /// What is wrong with a link on the page `from`, if anything.
    fn fault(&self, from: &str, link: &str) -> Option<&'static str> {
        let Some((path, anchor)) = resolve(from, link) else { return Some("leaves the repository") };
        if !self.files.iter().any(|file| Path::new(file).starts_with(&path)) {
            return Some("names no tracked file or folder");
        }
        let (anchor, page) = (anchor?, self.pages.get(&path)?);
        (!page.anchors.contains(anchor)).then_some("names no heading of that page")
    }

    fn broken_links(&self) -> Vec<String> {
        let mut broken = Vec::new();
        for (from, page) in &self.pages {
            for link in &page.links {
                broken.extend(self.fault(from, link).map(|fault| format!("{from}: {link} {fault}")));
            }
        }
        broken
    }

    /// The pages to which no chain of links leads from the index.
    fn unreachable_pages(&self) -> Vec<&str> {
        let mut unseen: BTreeSet<&str> = self.pages.keys().map(String::as_str).collect();
        let mut next = vec![INDEX.to_owned()];
        while let Some(path) = next.pop() {
            if unseen.remove(path.as_str()) {
                let targets = self.pages[&path].links.iter().filter_map(|link| resolve(&path, link));
                next.extend(targets.map(|(target, _)| target));
            }
        }
        unseen.into_iter().collect()
    }
}

#[test]
fn every_relative_link_and_anchor_resolves() {
    let repository = Repository::read();
    let broken = repository.broken_links();
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn the_index_leads_to_every_page() {
    let repository = Repository::read();
    let unreachable = repository.unreachable_pages();
    assert!(unreachable.is_empty(), "no link leads from {INDEX} to {unreachable:?}");
}

#[test]
fn broken_links_and_stray_pages_are_found() {
    let index = "# A client's `file`\n\n## Twice\n\n## Twice\n\n\
                 [1](#a-clients-file) [2](#twice-1) [3](../a.md#a) [4](.) [5](https://example.org) `[6](code)`\n\n\
                 | table |\n| --- |\n| [7](#twice-2) ![8](gone.png) [9](../../a.md) [10](../doc) |\n";
    let texts = [(INDEX, index), ("a.md", "# A\n"), ("stray.md", "[1](docs/README.md)\n")];
    let repository = Repository {
        files: texts.iter().map(|&(path, _)| path.to_owned()).collect(),
        pages: texts.iter().map(|&(path, text)| (path.to_owned(), Page::parse(text))).collect(),
    };
    let expected = [
        "docs/README.md: #twice-2 names no heading of that page",
        "docs/README.md: gone.png names no tracked file or folder",
        "docs/README.md: ../../a.md leaves the repository",
        "docs/README.md: ../doc names no tracked file or folder",
    ];
    assert_eq!(repository.broken_links(), expected);
    assert_eq!(repository.unreachable_pages(), ["stray.md"]);
}
