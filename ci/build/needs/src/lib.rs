//! Attributes for tests that need another program, or much time.
//!
//! A test that returns early is reported as passed, and only `#[ignore]` reports it as skipped. So the decision is made when the
//! test is compiled, from what `build.rs` has found on the PATH.

use proc_macro::TokenStream;

/// `#[needs::program("z3")]`, written above `#[test]`, adds `#[ignore = "z3 is not installed"]` if `z3` is not on the PATH.
///
/// A test that is ignored anyway does without this attribute: whoever asks for that test wants it to fail without the program.
#[proc_macro_attribute]
pub fn program(name: TokenStream, test: TokenStream) -> TokenStream {
    let name = name.to_string();
    let name = name.trim_matches('"');
    let is_in = |list: &str| list.split_whitespace().any(|program| program == name);
    let added = if !is_in(env!("PROGRAMS")) {
        let message = format!(
            "nothing looks for the program `{name}`: add it to `PROGRAMS` in ci/build/needs/build.rs"
        );
        format!("compile_error!({message:?});")
    } else if is_in(env!("MISSING")) {
        format!("#[ignore = \"{name} is not installed\"]")
    } else {
        return test;
    };
    prefixed(&added, test)
}

/// `#[needs::long]`, written above `#[test]`, ignores a long simulation or search unless `WHOLE_TESTS` is set, as in every script of `ci`.
#[proc_macro_attribute]
pub fn long(_: TokenStream, test: TokenStream) -> TokenStream {
    if runs_long_tests() {
        test
    } else {
        prefixed("#[ignore = \"it takes long: ci/build/test.sh runs it\"]", test)
    }
}

/// `needs::long_module! { mod frozen; }` leaves a module out unless `WHOLE_TESTS` is set. It is for a release's code, in which a long
/// test cannot be marked.
#[proc_macro]
pub fn long_module(module: TokenStream) -> TokenStream {
    if runs_long_tests() { module } else { TokenStream::new() }
}

fn runs_long_tests() -> bool {
    !matches!(option_env!("WHOLE_TESTS"), None | Some("" | "0"))
}

fn prefixed(added: &str, test: TokenStream) -> TokenStream {
    let mut tokens: TokenStream = added.parse().expect("it is an attribute or a macro call");
    tokens.extend(test);
    tokens
}
