//! Messages that are lost, and cause no panic, if standard error is closed or full. These macros take the place of the standard
//! ones in every module of the command. Results go through [`leasehold_node::exit::print`], which fails if they cannot be written.

macro_rules! eprint {
    ($($text:tt)+) => {{
        let _ = std::io::Write::write_fmt(&mut std::io::stderr(), format_args!($($text)+));
    }};
}

macro_rules! eprintln {
    () => {
        eprint!("\n")
    };
    ($($text:tt)+) => {
        eprint!("{}\n", format_args!($($text)+))
    };
}
