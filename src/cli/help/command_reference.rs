//! Generates docs/commands.md from the definition of the command line.

use super::examples;
use clap::{Arg, Command};

const INTRODUCTION: &str = "# Commands

<!-- `make crds` generates this page from the definition of the command line. -->

`productionkafka` and `kubectl productionkafka` are the same program ([install it](kubectl-plugin.md#install)). Each command that
connects to Kubernetes also takes `-n`, `--context`, `--kubeconfig`, `--as` and `--as-group`, as kubectl does.
";

/// Ids of the arguments that the introduction names for all commands.
const KUBECTL_ARGUMENTS: [&str; 5] = ["namespace", "context", "kubeconfig", "as_user", "as_group"];

pub fn markdown(mut root: Command) -> String {
    root = root.disable_help_subcommand(true).disable_help_flag(true);
    root.build();
    INTRODUCTION.to_owned() + &sections(&root, "")
}

fn sections(parent: &Command, path: &str) -> String {
    let visible = parent.get_subcommands().filter(|command| !command.is_hide_set());
    let texts = visible.map(|command| {
        let path = format!("{path} {}", command.get_name());
        let own = if command.is_subcommand_required_set() {
            String::new()
        } else {
            command_section(command, parent, &path)
        };
        own + &sections(command, &path)
    });
    texts.collect()
}

fn command_section(command: &Command, parent: &Command, path: &str) -> String {
    let connects_to_kubernetes = command
        .get_arguments()
        .any(|argument| argument.get_id() == "kubeconfig");
    let own_arguments = command
        .get_arguments()
        .filter(|argument| !argument.is_hide_set())
        .filter(|argument| !connects_to_kubernetes || !KUBECTL_ARGUMENTS.contains(&argument.get_id().as_str()));
    let rows: String = own_arguments.map(argument_row).collect();

    let after_help = command.get_after_help().or(parent.get_after_help());
    let after_help = after_help.map_or_else(|| "Exit codes: 0 success; 1 an error.".to_owned(), ToString::to_string);

    let examples = examples::of(command, path.trim_start()).join("\n$ ");
    format!(
        "\n##{path}\n\n{}.\n\n```console\n$ {examples}\n```\n\n| argument | meaning |\n|---|---|\n{rows}\n{}\n",
        command.get_about().unwrap_or_default(),
        after_help.trim()
    )
}

fn argument_row(argument: &Arg) -> String {
    let mut parts = Vec::from_iter(argument.get_help().map(ToString::to_string));
    if argument.get_action().takes_values() {
        let values: Vec<String> = argument
            .get_possible_values()
            .iter()
            .map(|value| format!("`{}`", value.get_name()))
            .collect();
        if !values.is_empty() {
            parts.push(format!("Values: {}", values.join(", ")));
        }

        parts.extend(
            argument
                .get_default_values()
                .iter()
                .map(|value| format!("Default: `{}`", value.display())),
        );
    }

    parts.extend(argument.get_env().map(|name| format!("Variable: `{}`", name.display())));

    let short = argument.get_short().map_or_default(|short| format!("`-{short}`, "));
    format!("| {short}`{argument}` | {} |\n", parts.join(". "))
}
