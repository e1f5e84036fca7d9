//! The command line interface. The Makefile and CI depend on it, so don't change existing commands and flags.

use clap::{Args, Parser, Subcommand};
use local_cluster::args::{Target, UpArgs};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::str::FromStr;

/// Runs a local Kubernetes cluster, builds images, and runs the end-to-end suites of the Production Kafka operator.
#[derive(Debug, Parser)]
#[command(name = "cargo e2e", bin_name = "cargo e2e")]
pub struct Cli {
    #[command(flatten)]
    pub target: Target,
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Start a cluster. Builds and installs what is missing.
    Up(UpArgs),
    /// Stop a cluster and delete its files.
    Down,
    /// Show the cluster's state, addresses and files.
    Status,
    /// Run kubectl against the cluster.
    Kubectl(Passthrough),
    /// Run Helm against the cluster.
    Helm(Passthrough),
    /// Run a command inside the cluster's network, with KUBECONFIG and PATH set.
    Sh(Passthrough),
    /// Run one of the built programs (kubectl, helm, kubeconform) without a cluster.
    Tool(Passthrough),
    /// Import a docker archive on every Kubernetes node.
    Load { archive: PathBuf },
    /// Build the operator image from this checkout, and load it if the cluster is up.
    Images,
    /// Run suites (default: all) on the running cluster, on a temporary one, or with --use-current-context on your own.
    Test(TestArgs),
    /// List the shards, with their suites and planned minutes.
    Shards,
    /// Show the result and the times of each suite, and which suites have no current result.
    Results,
    /// Compile this program and the operators that the suites need into a folder, for `test --built`.
    Build {
        /// Folder for the files. It is created if it doesn't exist.
        #[arg(long)]
        to: PathBuf,
    },
    /// Run the benchmarks of suites. Prints one `name value unit` line per measurement.
    Bench(TestArgs),
    /// Quick tour: start a cluster, install the operator, create a Kafka cluster, write and read records.
    Demo,
    /// Run the commands of README.md that install the operator, with kind and Docker. Then write and read records.
    Readme,
    /// Renew the screenshot in docs/images, on the running local cluster or on a temporary one.
    Screenshots,
    /// Run every check that needs no cluster: formatting, lints, unit tests, charts and examples.
    Check(CheckArgs),
    /// Build the release files: operator image, command line, bill of materials, charts, install.yaml and notes.
    Release(ReleaseArgs),
    /// List the cluster's log files, or print those whose name begins with NAME.
    Logs { log: Option<String> },
    /// Replace this process by the cluster's outermost process.
    #[command(hide = true)]
    Launch,
    /// First process inside the cluster's namespaces: runs `boot`, then reaps orphaned processes.
    #[command(hide = true)]
    Init,
    /// Start the cluster's programs inside its namespaces.
    #[command(hide = true)]
    Boot,
    /// Provision volumes, inside the cluster's namespaces.
    #[command(hide = true)]
    Provision,
}

#[derive(Clone, Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct TestArgs {
    /// Suites to run (default: all).
    pub suites: Vec<String>,
    /// Run one shard: I/N, `checks` for the checks of `make test-all`, or `last` for the suite that needs the results
    /// of all others.
    #[arg(long, conflicts_with_all = ["suites", "changed"])]
    pub shard: Option<ShardName>,
    /// Run the suites that the changes since the Git reference REF touch, including uncommitted and untracked files.
    #[arg(long, value_name = "REF", conflicts_with = "suites")]
    pub changed: Option<String>,
    /// Leave out what has a current result: it has passed, and nothing that it tests has changed since.
    #[arg(long)]
    pub resume: bool,
    /// Print what would run, and run nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Use the operators in this folder of `cargo e2e build`, instead of compiling them.
    #[arg(long, value_name = "FOLDER", conflicts_with = "image_loaded")]
    pub built: Option<PathBuf>,
    /// Make tests larger, with more rounds, records or minutes. Benchmarks also take their long measurements.
    #[arg(long)]
    pub full: bool,
    /// Leave out the tests of the tour that don't fit into the time of `make test`.
    #[arg(long, conflicts_with = "full")]
    pub quick: bool,
    /// Also run the checks that need no cluster: the quick ones first, the slow ones at the same time as the suites.
    /// In a run of all suites, the slow ones cover more, and run before the suites.
    #[arg(long)]
    pub check: bool,
    /// Run only tests whose name contains TEXT, and the setup of their suite. Can be given several times.
    #[arg(long, value_name = "TEXT")]
    pub only: Vec<String>,
    /// Keep the cluster that was started for this run. On your own cluster: keep the created objects.
    #[arg(long)]
    pub keep: bool,
    /// Run all suites one after the other on one cluster, instead of each shard on a new one.
    #[arg(long, env = "E2E_ONE_CLUSTER")]
    pub one_cluster: bool,
    /// Run this many suites at a time, each on a new cluster. Those that need the computer for themselves follow.
    /// With `--one-cluster` or `--keep`, the suites run one after the other.
    #[arg(long, value_name = "COUNT", conflicts_with_all = ["only", "quick", "image_loaded"])]
    pub side_by_side: Option<NonZeroUsize>,
    /// Use the operator image that the running cluster has, instead of building it again.
    #[arg(long)]
    pub image_loaded: bool,
}

impl TestArgs {
    /// Whether no flag leaves out tests of the chosen suites.
    pub const fn has_all_tests(&self) -> bool {
        self.only.is_empty() && !self.quick
    }
}

/// A part of `make test-all`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShardName {
    Checks,
    /// `number` is between 1 and `count`.
    Numbered {
        number: usize,
        count: usize,
    },
    Last,
}

impl FromStr for ShardName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let numbered = || {
            let (number, count) = text.split_once('/')?;
            let number = number.parse().ok()?;
            let count = count.parse().ok()?;
            (1..=count)
                .contains(&number)
                .then_some(Self::Numbered { number, count })
        };

        match text {
            "checks" => Ok(Self::Checks),
            "last" => Ok(Self::Last),
            _ => {
                numbered().ok_or("write I/N with I between 1 and N, `checks` or `last`; `cargo e2e shards` lists them")
            }
        }
    }
}

#[cfg(test)]
impl TestArgs {
    /// The arguments of `cargo e2e test WORDS`.
    pub fn parse(words: &str) -> Self {
        let cli = Cli::try_parse_from(["e2e", "test"].into_iter().chain(words.split_whitespace())).unwrap();
        let Command::Test(arguments) = cli.command else {
            panic!("not test")
        };
        arguments
    }
}

#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
#[derive(Clone, Debug, Args)]
pub struct ReleaseArgs {
    /// Folder for the files. It is created if it doesn't exist.
    #[arg(long)]
    pub to: PathBuf,
    /// Repository that the image will be pushed to, without tag.
    #[arg(long, alias = "repository", default_value = "localhost/productionkafka/operator")]
    pub image_repository: String,
    /// Repository that the charts will be pushed to [default: `charts` beside the image].
    #[arg(long)]
    pub chart_repository: Option<String>,
    /// Address at which the files will be, for the krew manifest [default: the folder].
    #[arg(long, value_name = "URL")]
    pub download_url: Option<String>,
    /// Git tag of the release. The command fails unless it is `v` and the version of this code.
    #[arg(long)]
    pub tag: Option<String>,
    /// Don't check dependencies for published vulnerabilities, only licences and sources. Use it without a network.
    #[arg(long)]
    pub without_advisories: bool,
    /// Build only the image and the command line, for this computer's architecture.
    #[arg(long, conflicts_with_all = ["built", "push"])]
    pub only_image: bool,
    /// Folder with the files that --only-image has written on computers of each architecture. Nothing is compiled then.
    #[arg(long, value_name = "FOLDER")]
    pub built: Option<PathBuf>,
    /// Push the image and the charts. Needs skopeo, and a login with `docker login`.
    #[arg(long)]
    pub push: bool,
    /// Sign what is pushed with cosign, which asks for an identity instead of a key.
    #[arg(long, requires = "push")]
    pub sign: bool,
}

#[derive(Clone, Copy, Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct CheckArgs {
    /// Run only the checks of charts and examples, which take seconds.
    #[arg(long)]
    pub manifests: bool,
    /// Test the alert rules with the promtool of the suites' Prometheus, instead of the distribution's package.
    #[arg(long)]
    pub compile_promtool: bool,
    /// Also install the command line from a Git address, which compiles it once more.
    #[arg(long)]
    pub install_from_git: bool,
    /// Also run the unit tests that take minutes each.
    #[arg(long)]
    pub long_tests: bool,
    /// Run only one part of the checks.
    #[arg(long)]
    pub part: Option<Part>,
}

impl CheckArgs {
    pub const fn only(part: Part) -> Self {
        Self {
            manifests: false,
            compile_promtool: false,
            install_from_git: false,
            long_tests: false,
            part: Some(part),
        }
    }
}

/// A part of the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Part {
    /// Wording of the docs and of messages.
    Prose,
    Quick,
    Slow,
}

#[derive(Clone, Debug, Args)]
pub struct Passthrough {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true)]
    pub words: Vec<String>,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_interface_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn the_flags_of_make_test_all_can_be_combined_with_one_cluster() {
        assert!(TestArgs::parse("--check --resume --side-by-side 2 --one-cluster").one_cluster);
    }

    #[test]
    fn a_shard_is_a_number_within_its_count_or_a_name() {
        assert_eq!("2/8".parse(), Ok(ShardName::Numbered { number: 2, count: 8 }));
        assert_eq!("last".parse(), Ok(ShardName::Last));

        for invalid in ["0/8", "9/8", "2", "2/", "-1/8", "first"] {
            assert!(invalid.parse::<ShardName>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn arguments_of_other_programs_are_passed_on_unchanged() {
        let cli =
            Cli::try_parse_from(["e2e", "--name", "probe", "kubectl", "get", "pods", "-A", "-o", "json"]).unwrap();
        assert_eq!(cli.target.name, "probe");
        let Command::Kubectl(Passthrough { words }) = cli.command else {
            panic!("not kubectl")
        };
        assert_eq!(words, ["get", "pods", "-A", "-o", "json"]);

        let cli = Cli::try_parse_from(["e2e", "sh", "--", "sh", "-c", "exit 3"]).unwrap();
        let Command::Sh(Passthrough { words }) = cli.command else {
            panic!("not sh")
        };
        assert_eq!(words, ["sh", "-c", "exit 3"]);
    }
}
