//! Examples of each command, for `--help` and docs/commands.md.

use clap::Command;

/// The width of `--help`.
pub const MAX_COLUMNS: usize = 100;

const EXAMPLES: &[&str] = &[
    "status -A",
    "status orders -n kafka --watch",
    "ui -A",
    "usage orders -n kafka",
    "usage -n shop",
    "topics orders -n kafka --under-replicated",
    "topic describe orders payments -n kafka",
    "topic consume orders payments -n kafka --offset -1",
    "topic produce orders payments -n kafka --user payments-app < records.txt",
    "topic empty orders payments -n kafka",
    "topic empty orders payments -n kafka --execute",
    "groups orders -n kafka --lagging",
    "group describe orders billing -n kafka",
    "group seek orders billing -n kafka --to start",
    "group delete orders billing -n kafka",
    "access orders -n kafka --duration 10m --suggest > users.yaml",
    "logs orders -n kafka --node 102 --tail 50",
    "restart orders -n kafka --dry-run",
    "restart orders -n kafka --node 100 --wait",
    "demote orders -n kafka --node 102 --wait",
    "stop orders -n kafka --node 102 --dry-run",
    "stop orders -n kafka --node 102 --wait",
    "bring-back orders -n kafka --node 102 --wait",
    "pause orders -n kafka",
    "resume orders -n kafka",
    "hibernate dev -n kafka --wait",
    "wake dev -n kafka --wait",
    "rebalance orders -n kafka --dry-run",
    "rebalance orders -n kafka --wait",
    "renew orders -n kafka --wait",
    "replace orders -n kafka --node 102",
    "replace orders -n kafka --node 102 --yes",
    "elect orders -n kafka",
    "restore orders -n kafka",
    "restore orders -n kafka --topic payments",
    "export-secrets orders -n kafka --file secrets.json",
    "shell orders -n kafka",
    "shell orders -n kafka --node 102 -- df -h",
    "report orders -n kafka --file report.tar.gz",
    "crd --dir crds",
    "crd --schema-dir schemas",
    "validate -f kafka --strict",
    "plan orders.yaml",
    "render orders.yaml",
    "capacity orders -n kafka --factor 2",
    "capacity orders.yaml",
    "client-config payments-app -n kafka > client.properties",
    "backup list s3://backups/orders --region us-east-1",
    "backup verify s3://backups/orders --region us-east-1",
    "backup dump s3://backups/orders --region us-east-1 --topic payments",
    "connector offsets get shop -n kafka > offsets.json",
    "connector offsets set shop -n kafka -f offsets.json",
    "connector offsets reset shop -n kafka",
    "import --bootstrap broker:9091 --tls certificates --cluster orders --namespace kafka > resources.yaml",
    "import strimzi -n kafka --part cluster > cluster.yaml",
    "switch-from-strimzi orders -n kafka",
    "switch-from-strimzi orders -n kafka --yes",
    "mirror status east -n kafka",
    "mirror promote east -n kafka --context west",
    "mirror switch east -n kafka --from-context east --to-context west",
    "mirror acknowledge east -n kafka",
    "mirror permissions east -n kafka",
    "quorum orders -n kafka",
    "verify orders -n kafka",
    "completion bash > productionkafka.bash",
    "run --watch-namespaces kafka",
];

/// The examples of the command whose words are `path`, such as `topic describe`. Each is a whole command line.
pub fn of(command: &Command, path: &str) -> Vec<String> {
    let is_own = |example: &&&str| {
        let arguments = example.strip_prefix(path).and_then(|rest| rest.strip_prefix(' '));
        let first_argument = arguments.and_then(|arguments| arguments.split(' ').next());
        first_argument.is_some_and(|word| command.find_subcommand(word).is_none())
    };

    let own = EXAMPLES.iter().filter(is_own);
    own.map(|example| format!("kubectl productionkafka {example}"))
        .collect()
}

/// Adds the examples to the help of all commands below `parent`, whose words are `path`.
pub fn added_to_help(parent: Command, path: &str) -> Command {
    parent.mut_subcommands(|command| {
        let path = format!("{path} {}", command.get_name());
        let examples = of(&command, path.trim_start());
        let command = added_to_help(command, &path);
        if examples.is_empty() {
            return command;
        }

        let notes = command.get_after_help().map_or_default(ToString::to_string);
        let examples: Vec<String> = examples.iter().map(|example| indented(example)).collect();
        let help = format!("Examples:\n{}\n\n{notes}", examples.join("\n"));
        command.after_help(help.trim_end().to_owned())
    })
}

/// A long example continues after a backslash. If clap wrapped the line, people couldn't paste it into a shell.
fn indented(example: &str) -> String {
    let line = format!("  {example}");

    match line.rsplit_once(" --") {
        Some((start, last_flag)) if line.len() > MAX_COLUMNS => format!("{start} \\\n    --{last_flag}"),
        _ => line,
    }
}
