//! Runs other programs. Each error names the command and includes its output.

use std::io::Write as _;
use std::process::{Command, Output, Stdio};

use anyhow::{Context as _, Result, bail};

/// The command line, as one would type it in a shell.
pub fn describe(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    words
        .map(|word| word.to_string_lossy().into_owned())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Runs a command with inherited output. A non-zero exit status is an error.
pub fn run(command: &mut Command) -> Result<()> {
    let status = command
        .status()
        .with_context(|| format!("start `{}`", describe(command)))?;
    if !status.success() {
        bail!("`{}` ended with {status}", describe(command));
    }
    Ok(())
}

/// Runs a command and returns its standard output. A non-zero exit status is an error that includes standard error.
pub fn output(command: &mut Command) -> Result<String> {
    let result = command
        .stdin(Stdio::null())
        .output()
        .with_context(|| format!("start `{}`", describe(command)))?;
    text(command, &result)
}

/// Like [`output`], with `input` on standard input.
pub fn output_with_input(command: &mut Command, input: &str) -> Result<String> {
    let result = fed(command, input)?;
    text(command, &result)
}

/// Runs a command with `input` on standard input, and returns its output even if it fails.
pub fn fed(command: &mut Command, input: &str) -> Result<Output> {
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command
        .spawn()
        .with_context(|| format!("start `{}`", describe(command)))?;

    let mut pipe = child.stdin.take().context("standard input is piped")?;
    let bytes = input.as_bytes().to_vec();
    // A thread writes the input, because a program that doesn't read it would block this process.
    let writer = std::thread::spawn(move || pipe.write_all(&bytes));

    let result = child
        .wait_with_output()
        .with_context(|| format!("wait for `{}`", describe(command)))?;
    drop(writer.join());
    Ok(result)
}

/// Runs a command without showing its output. If it fails, the error includes the output.
pub fn quietly(command: &mut Command) -> Result<()> {
    output(command).map(drop)
}

/// Whether the command can be started and succeeds.
pub fn succeeds(command: &mut Command) -> bool {
    command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

fn text(command: &Command, result: &Output) -> Result<String> {
    let stdout = String::from_utf8_lossy(&result.stdout).into_owned();
    if result.status.success() {
        return Ok(stdout);
    }

    let stderr = String::from_utf8_lossy(&result.stderr);
    let detail = if stderr.trim().is_empty() {
        stdout.trim()
    } else {
        stderr.trim()
    };
    bail!(
        "`{}` ended with {}: {}",
        describe(command),
        result.status,
        last_lines(detail, 20)
    )
}

fn last_lines(text: &str, count: usize) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines
        .get(lines.len().saturating_sub(count)..)
        .unwrap_or_default()
        .join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_includes_the_command_and_its_output() {
        let error = output(Command::new("sh").args(["-c", "echo broken >&2; exit 3"]))
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("echo broken >&2; exit 3") && error.ends_with("broken"),
            "{error}"
        );
    }

    #[test]
    fn input_reaches_the_program() {
        assert_eq!(output_with_input(&mut Command::new("cat"), "hello").unwrap(), "hello");
    }
}
