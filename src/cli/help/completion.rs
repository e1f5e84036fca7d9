//! Completion of subcommands and flags, for shells and for kubectl.

use clap::Command;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "For `kubectl productionkafka`, put a link to this program named kubectl_complete-productionkafka on \
                  your PATH instead.\n\nExit codes: 0 success; 1 an error."
)]
pub struct Args {
    /// The shell that reads the script.
    shell: clap_complete::Shell,
}

pub fn script(args: &Args, mut command: Command) -> String {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut command, "productionkafka", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// The candidates for the last word, one on each line. The last line tells kubectl whether to offer files.
pub fn for_kubectl(root: &Command, words: &[String]) -> String {
    let (start, before) = words.split_last().map_or(("", words), |(last, before)| (last, before));
    let command = before
        .iter()
        .fold(root, |command, word| command.find_subcommand(word).unwrap_or(command));

    let is_previous = |name: Option<String>| name.is_some() && name.as_ref() == before.last();
    let flag = command.get_arguments().find(|flag| {
        is_previous(flag.get_long().map(|long| format!("--{long}")))
            || is_previous(flag.get_short().map(|short| format!("-{short}")))
    });

    let candidates: Vec<String> = match flag.filter(|flag| flag.get_action().takes_values()) {
        Some(flag) => flag
            .get_possible_values()
            .iter()
            .map(|value| value.get_name().to_owned())
            .collect(),
        None if start.starts_with('-') => command
            .get_arguments()
            .filter(|flag| !flag.is_hide_set())
            .filter_map(|flag| Some(format!("--{}", flag.get_long()?)))
            .collect(),
        None => command
            .get_subcommands()
            .filter(|subcommand| !subcommand.is_hide_set())
            .map(|subcommand| subcommand.get_name().to_owned())
            .collect(),
    };

    let lines: String = candidates
        .iter()
        .filter(|candidate| candidate.starts_with(start))
        .map(|candidate| format!("{candidate}\n"))
        .collect();
    lines + if candidates.is_empty() { ":0\n" } else { ":4\n" }
}
