//! The building blocks of reports and of the explorer's page.

use std::time::{Duration, UNIX_EPOCH};

use model::scope::{self, Reductions, Scope};
use model::tell::explore::meant::reason;
use model::tell::explore::page::{live, menu};
use model::tell::explore::server::{Asked, Pages, World};
use model::tell::html::{Cell, markdown, page, table, utc};
use model::variants::rules::OUTCOMES;
use model::variants::{self, Variant};

#[test]
fn dates_are_those_of_the_calendar() {
    let at = |seconds| utc(UNIX_EPOCH + Duration::from_secs(seconds));
    assert_eq!(at(0), "1970-01-01 00:00 UTC");
    assert_eq!(at(951_782_400), "2000-02-29 00:00 UTC");
    assert_eq!(at(4_107_542_399), "2100-02-28 23:59 UTC");
    assert_eq!(at(4_107_542_400), "2100-03-01 00:00 UTC");
}

#[test]
fn what_is_shown_cannot_become_markup() {
    let evil = "<script>'\"&";
    let cells = vec![vec![Cell::text(evil), Cell::Code(evil.into()), Cell::Mark(false, evil.into())]];
    let html = page(evil, "", &[("id", evil, table(evil, &[evil, evil, evil], &cells))]);
    assert!(!html.contains("<script"), "{html}");
    assert!(!html.contains("'\"&"), "{html}");
}

#[test]
fn links_to_files_become_words_and_others_stay() {
    let html = markdown(
        "# A\n\n[rules](src/rules.rs) and [site](https://example.org), `x < y`\n\n| a |\n| - |\n| b |\n",
    );
    assert!(
        html.contains("<h2>A</h2>") && html.contains("<p>rules and <a href=\"https://example.org\">site</a>"),
        "{html}"
    );
    assert!(
        html.contains("x &lt; y") && html.contains("tabindex='0'") && !html.contains("src/rules"),
        "{html}"
    );
}

#[test]
fn the_menu_has_every_variant_and_few_groups_of_no_system() {
    let menu = menu();
    let groups = menu.as_array().expect("it is a list");
    let listed: usize = groups.iter().map(|group| group["variants"].as_array().map_or(0, Vec::len)).sum();
    assert_eq!(listed, variants::catalog().count());
    let systems = groups.iter().filter_map(|group| group["of"].as_str()).filter(|of| !of.contains(' '));
    assert!(systems.clone().any(|of| of == "tikv") && systems.count() + 3 == groups.len(), "{menu}");
}

#[test]
fn data_cannot_end_the_element_that_holds_them() {
    let page = live(&("<!--<script></script>".into(), "lease".into()));
    assert!(page.contains(r#""\u003c!--\u003cscript>\u003c/script>""#), "{page}");
}

#[test]
fn every_rule_has_its_reason() {
    for (rule, _) in OUTCOMES {
        let reason = reason(rule);
        assert!(reason.len() > 40 && !reason.contains('`'), "{rule}: {reason}");
    }
    assert!(reason("may_promise").starts_with("May this acceptor promise view, and may"));
}

#[test]
fn the_link_to_a_scope_of_ones_own_leads_there_whatever_its_file_is_called() {
    let scope =
        Scope { name: "my own/#1 & more.toml", ..scope::named("evicted").expect("it is there").clone() };
    let pages = Pages::new(World::new(&scope, Variant::Correct, Reductions::ON));
    let link = pages.link().expect("there is nothing to search for");
    let [_, _, variant, scope, run] = link.split('/').collect::<Vec<_>>()[..] else { panic!("{link}") };
    let url = format!("/place?variant={variant}&scope={scope}&run={run}");
    assert!(url.is_ascii() && !url.contains([' ', '#', '%']), "{url}");
    assert_eq!(pages.place(&Asked(&url)).expect("it is there")["at"], 0);
}
