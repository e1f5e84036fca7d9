//! Tables, colours and progress. Without a terminal, or with `NO_COLOR`, the output is plain text.

use crate::cli::output;
use crate::overview::entry::Health;
use comfy_table::{ColumnConstraint, ContentArrangement, Table, presets};
use console::Style;
use indicatif::ProgressBar;
use productionkafka_runtime::printable;
use std::fmt::Display;

/// Escaped text, perhaps with a colour.
pub struct Cell(String);

impl Display for Cell {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&self.0)
    }
}

pub fn plain(text: impl Display) -> Cell {
    Cell(printable::line(&text.to_string()))
}

pub fn bold(text: impl Display) -> Cell {
    Cell(console::style(plain(text)).bold().to_string())
}

pub fn known(value: Option<impl Display>) -> Cell {
    value.map_or_else(|| plain("unknown"), plain)
}

pub fn coloured(health: Health, text: impl Display) -> Cell {
    let style = match health {
        Health::Critical => Style::new().red().bold(),
        Health::Unknown => Style::new().magenta(),
        Health::Warning => Style::new().yellow(),
        Health::Progressing => Style::new().cyan(),
        Health::Paused => Style::new().dim(),
        Health::Healthy => Style::new().green(),
    };
    Cell(style.apply_to(plain(text)).to_string())
}

/// A table as kubectl prints it. On a terminal, the last column is wrapped.
pub fn table<const N: usize>(header: Option<[&str; N]>, rows: impl IntoIterator<Item = [Cell; N]>) -> String {
    let mut table = Table::new();
    table
        .load_style(presets::NOTHING)
        .add_rows(header.map(|names| names.map(bold)))
        .add_rows(rows);

    let fixed_width: u16 = table
        .column_max_content_widths()
        .iter()
        .take(N - 1)
        .fold(0, |sum, width| sum.saturating_add(*width).saturating_add(2));
    if table
        .width()
        .is_some_and(|width| width.saturating_sub(fixed_width) >= 24)
    {
        table
            .set_content_arrangement(ContentArrangement::Dynamic)
            .set_constraints(vec![ColumnConstraint::ContentWidth; N - 1]);
    }

    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    table.trim_fmt() + "\n"
}

/// Shows on standard error what a command waits for: a spinner on a terminal, and otherwise a line for each change.
pub struct Progress(ProgressBar);

impl Progress {
    pub fn start(message: &str) -> Self {
        output::activity::end();
        Self(output::activity::spinner(message))
    }

    pub fn show(&self, message: &str) {
        let message = printable::line(message);
        if self.0.is_hidden() && self.0.message() != message {
            output::note(format_args!("{:>4} s  {message}", self.0.elapsed().as_secs()));
        }
        self.0.set_message(message);
    }
}
