//! Shows on a terminal that a command is working, if it has no progress of its own and hasn't printed anything yet.

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use productionkafka_runtime::mutex::lock;
use productionkafka_runtime::printable;
use std::io::IsTerminal as _;
use std::sync::Mutex;
use std::time::Duration;

/// A command that is done sooner shows nothing.
const DELAY: Duration = Duration::from_secs(1);

static ACTIVITY: Mutex<Option<Activity>> = Mutex::new(None);

#[derive(Default)]
struct Activity {
    /// `None` during the delay.
    bar: Option<ProgressBar>,
    /// Lines that the command has written to a file.
    lines: usize,
}

impl Activity {
    fn message(&self) -> String {
        match self.lines {
            0 => "working".to_owned(),
            lines => format!("{lines} lines so far"),
        }
    }
}

/// A command that waits again after it has printed something calls this again.
pub fn begin() {
    let mut current = lock(&ACTIVITY);
    if current.is_some() || !std::io::stderr().is_terminal() {
        return;
    }

    *current = Some(Activity::default());
    std::thread::spawn(|| {
        std::thread::sleep(DELAY);
        if let Some(activity) = lock(&ACTIVITY).as_mut()
            && activity.bar.is_none()
        {
            activity.bar = Some(spinner(&activity.message()).with_elapsed(DELAY));
        }
    });
}

/// Clears the line. It must come before anything else uses the terminal.
pub fn end() {
    if let Some(Activity { bar: Some(bar), .. }) = lock(&ACTIVITY).take() {
        bar.finish_and_clear();
    }
}

/// Counts lines that go to a file. The reader of a pipe may print to the terminal, so any other output ends the activity.
pub(super) fn note_output(text: &str) {
    let mut current = lock(&ACTIVITY);
    let Some(activity) = current.as_mut() else { return };

    if !writes_to_a_file() {
        drop(current);
        return end();
    }
    activity.lines += text.lines().count();
    if let Some(bar) = &activity.bar {
        bar.set_message(activity.message());
    }
}

pub fn writes_to_a_file() -> bool {
    std::fs::metadata("/dev/stdout").is_ok_and(|output| output.is_file())
}

/// Standard input. If somebody types it, the activity ends, because it would erase their line.
pub fn stdin() -> std::io::Stdin {
    let input = std::io::stdin();
    if input.is_terminal() {
        end();
    }
    input
}

/// It's cleared when it is dropped.
pub(super) fn spinner(message: &str) -> ProgressBar {
    let bar = ProgressBar::new_spinner()
        .with_message(printable::line(message))
        .with_finish(ProgressFinish::AndClear);
    if let Ok(style) = ProgressStyle::with_template("{spinner} {elapsed:>3} {msg}") {
        bar.set_style(style);
    }
    bar.enable_steady_tick(Duration::from_millis(120));
    bar
}
