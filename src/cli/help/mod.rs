//! The layout of `--help`: commands in groups, and lines of limited length.

pub(crate) mod command_reference;
pub(crate) mod completion;
pub(crate) mod examples;

use clap::Command;
use examples::MAX_COLUMNS;

struct Group {
    heading: &'static str,
    commands: &'static str,
}

const GROUPS: [Group; 6] = [
    Group {
        heading: "Inspect a cluster",
        commands: "status ui usage logs quorum verify report",
    },
    Group {
        heading: "Work with topics and clients",
        commands: "topics topic groups group client-config access connector shell",
    },
    Group {
        heading: "Check manifests before you apply them",
        commands: "validate plan render capacity",
    },
    Group {
        heading: "Operate a cluster",
        commands: "restart demote stop bring-back pause resume hibernate wake rebalance renew replace elect",
    },
    Group {
        heading: "Restore and move data",
        commands: "backup restore export-secrets mirror import switch-from-strimzi",
    },
    Group {
        heading: "Set up",
        commands: "crd completion run",
    },
];

/// The list of groups takes the place of clap's single list of commands.
const TEMPLATE: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n{before-help}Options:\n{options}";

/// Adds the groups and the examples to the definition of the command line.
pub fn added_to(root: Command) -> Command {
    let lists: Vec<String> = GROUPS.iter().map(|group| list_of(group, &root)).collect();

    examples::added_to_help(root, "")
        .max_term_width(MAX_COLUMNS)
        .before_help(lists.join("\n").trim_end().to_owned())
        .help_template(TEMPLATE)
}

/// Clap has one heading for all subcommands, so each group is rendered as a command of its own.
fn list_of(group: &Group, root: &Command) -> String {
    let commands = group.commands.split(' ').filter_map(|name| root.find_subcommand(name));
    let commands = commands
        .zip(0..)
        .map(|(command, order)| command.clone().display_order(order));

    let mut list = Command::new("group")
        .subcommands(commands)
        .subcommand_help_heading(group.heading)
        .disable_help_flag(true)
        .disable_help_subcommand(true)
        .max_term_width(MAX_COLUMNS)
        .help_template("{all-args}");
    list.render_help().ansi().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::command;

    fn visible(parent: &Command) -> impl Iterator<Item = &Command> {
        parent.get_subcommands().filter(|command| !command.is_hide_set())
    }

    fn help_of(path: &[&str]) -> String {
        let words = ["productionkafka"].iter().chain(path).chain(&["--help"]);
        added_to(command()).try_get_matches_from(words).unwrap_err().to_string()
    }

    fn assert_fits(command: &Command, path: &[&str]) {
        for line in help_of(path).lines() {
            assert!(line.chars().count() <= MAX_COLUMNS, "{path:?}: {line}");
        }
        for inner in visible(command) {
            assert_fits(inner, &[path, &[inner.get_name()]].concat());
        }
    }

    #[test]
    fn each_command_is_in_one_group() {
        let root = command();
        let mut defined: Vec<&str> = visible(&root).map(Command::get_name).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|group| group.commands.split(' ')).collect();

        defined.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, defined);
    }

    #[test]
    fn the_help_lists_commands_below_their_heading() {
        let help = help_of(&[]);
        assert!(help.contains("\n\nOperate a cluster:\n  restart "), "{help}");
        assert!(!help.contains("Commands:"), "{help}");
    }

    #[test]
    fn no_line_of_any_help_is_too_long() {
        assert_fits(&command(), &[]);
    }
}
