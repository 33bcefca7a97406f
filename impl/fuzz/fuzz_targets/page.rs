//! Fuzzes the input of a connection to the status page.
#![no_main]

use leasehold_testkit::fuzzing::answers_of_page;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let answers = answers_of_page(data, &["cluster.example".to_owned()]);
    let text = String::from_utf8(answers).expect("an answer is text");
    let Some((head, body)) = text.split_once("\r\n\r\n") else {
        return assert!(text.is_empty(), "half a head: {text}");
    };
    assert!(head.starts_with("HTTP/1."), "{head}");
    assert!(!body.contains("HTTP/1."), "one request a connection"); // Responses never echo the request.
});
