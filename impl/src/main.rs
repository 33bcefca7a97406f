//! The `leasehold` command.

fn main() -> std::process::ExitCode {
    leasehold::cli::run("leasehold")
}
