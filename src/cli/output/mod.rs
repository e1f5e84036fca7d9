//! Writes to standard output. If the reader stops early, as `head` does, the command continues and keeps its own exit
//! code.

pub(super) mod activity;
pub(super) mod terminal;

use productionkafka_runtime::printable;
use productionkafka_runtime::telemetry::print_error;
use std::fmt::Display;
use std::io::{self, ErrorKind, IsTerminal as _};
use std::process::ExitCode;

/// Like `print!`, but control characters are escaped.
pub fn print(text: impl Display) {
    styled(printable::text(&text.to_string()));
}

pub fn json(value: &impl serde::Serialize) {
    print(format_args!("{:#}\n", serde_json::json!(value)));
}

/// Prints the content of a file. It's escaped only for a terminal.
pub fn file(content: &str) {
    if io::stdout().is_terminal() {
        print(content);
    } else {
        styled(content);
    }
}

/// Prints a line to standard error.
pub fn note(text: impl Display) {
    activity::end();
    eprintln!("{}", printable::text(&text.to_string()));
}

/// Prints lines of an endless stream. Returns false once nobody reads it.
pub fn stream(line: &str) -> bool {
    activity::note_output(line);
    io::Write::write_all(&mut io::stdout(), format!("{}\n", printable::text(line)).as_bytes()).is_ok()
}

/// Prints text with colours. The caller has escaped its parts.
pub fn styled(text: impl Display) {
    activity::end();
    if let Err(error) = write(&mut io::stdout().lock(), &text) {
        eprintln!("productionkafka: write to standard output: {error}");
        std::process::exit(1);
    }
}

fn write(output: &mut impl io::Write, text: &impl Display) -> io::Result<()> {
    let written = write!(output, "{text}").and_then(|()| output.flush());
    match written {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

pub(crate) fn exit<E: std::error::Error>(result: Result<(), E>) -> ExitCode {
    activity::end();
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_error(&error);
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Broken(ErrorKind);

    impl io::Write for Broken {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(self.0.into())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_full_disk_is_an_error_and_a_closed_pipe_is_not() {
        let full = write(&mut Broken(ErrorKind::StorageFull), &"text");
        assert_eq!(full.unwrap_err().kind(), ErrorKind::StorageFull);

        write(&mut Broken(ErrorKind::BrokenPipe), &"text").unwrap();

        let mut text = Vec::new();
        write(&mut text, &format_args!("{}", 1)).unwrap();
        assert_eq!(text, b"1");
    }
}
