//! Log output: JSON for log collectors, text for terminals, filtered with the syntax of `RUST_LOG`.

use std::io::IsTerminal;

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::ParseError;
use tracing_subscriber::util::{SubscriberInitExt, TryInitError};

/// The target that the manual names for the Kafka client, and the one that its log lines have.
const KAFKA_ALIAS: &str = "productionkafka::kafka";
const KAFKA_TARGET: &str = "productionkafka_kafka_client";

/// How a log line looks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum LogFormat {
    #[default]
    Json,
    Text,
}

#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    #[error("read the log filter {filter:?}")]
    Filter {
        filter: String,
        #[source]
        source: ParseError,
    },
    #[error("install the log subscriber: another one is installed already")]
    Install(#[source] TryInitError),
}

/// Installs the process-wide log subscriber, which writes to standard error. `filter` has the syntax of `RUST_LOG`,
/// such as `info,kube=warn`.
pub fn install(format: LogFormat, filter: &str) -> Result<(), TelemetryError> {
    let builder = tracing_subscriber::fmt()
        .with_env_filter(env_filter(filter)?)
        .with_writer(std::io::stderr);
    match format {
        LogFormat::Json => builder
            .json()
            .flatten_event(true)
            .with_current_span(true)
            .with_span_list(false)
            .finish()
            .try_init(),
        LogFormat::Text => builder.with_ansi(std::io::stderr().is_terminal()).finish().try_init(),
    }
    .map_err(TelemetryError::Install)
}

fn env_filter(filter: &str) -> Result<EnvFilter, TelemetryError> {
    let mut directives = filter.replace(KAFKA_ALIAS, KAFKA_TARGET);
    // kube repeats errors that the operator logs itself, as Rust structures.
    if !filter.contains("kube") {
        directives.push_str(",kube_runtime=off,kube_client=off");
    }

    EnvFilter::try_new(directives).map_err(|source| TelemetryError::Filter {
        filter: filter.to_owned(),
        source,
    })
}

/// Prints an error with its causes to standard error.
pub fn print_error(error: &dyn std::error::Error) {
    eprintln!("productionkafka: {}", super::printable::text(&error.to_string()));
    let mut source = error.source();
    while let Some(cause) = source {
        eprintln!("  because: {}", super::printable::text(&message(cause)));
        source = cause.source();
    }
}

/// An error and its causes on one line, without repetitions.
pub fn with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    for cause in std::iter::successors(error.source(), |cause| cause.source()) {
        let message = message(cause);
        // An error may quote its cause itself.
        text = text.replace(&cause.to_string(), &message);
        if !text.contains(&message) {
            text = format!("{text}: {message}");
        }
    }
    text
}

/// kube prints the API server's answer as a Rust structure, besides its message.
pub fn message(cause: &(dyn std::error::Error + 'static)) -> String {
    let boxed = || cause.downcast_ref::<Box<kube::Error>>().map(AsRef::as_ref);
    match cause.downcast_ref::<kube::Error>().or_else(boxed) {
        Some(kube::Error::Api(status)) => status.to_string(),
        _ => cause.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Sender, channel};
    use tracing_subscriber::layer::{Context, Layer, SubscriberExt as _};

    const ADMIN: &str = "productionkafka_kafka_client::admin";
    const TLS: &str = "productionkafka_kafka_client::connection::tls";
    const MIRROR: &str = "productionkafka_transfer::mirror::run";
    const TOPICS: &str = "productionkafka::controller::topics::deletion";

    struct Targets(Sender<&'static str>);

    impl<S: tracing::Subscriber> Layer<S> for Targets {
        fn on_event(&self, event: &tracing::Event<'_>, _: Context<'_, S>) {
            self.0.send(event.metadata().target()).unwrap();
        }
    }

    /// The targets whose debug events pass the filter.
    fn passing_targets(filter: &str) -> Vec<&'static str> {
        let (sender, targets) = channel();
        let subscriber = tracing_subscriber::registry()
            .with(env_filter(filter).unwrap())
            .with(Targets(sender));

        tracing::subscriber::with_default(subscriber, || {
            tracing::debug!(target: ADMIN, "event");
            tracing::debug!(target: TLS, "event");
            tracing::debug!(target: MIRROR, "event");
            tracing::debug!(target: TOPICS, "event");
        });
        targets.try_iter().collect()
    }

    #[test]
    fn the_kafka_client_has_the_target_that_the_manual_names() {
        for (filter, expected) in [
            ("productionkafka=debug", &[ADMIN, TLS, MIRROR, TOPICS][..]),
            ("info", &[]),
            ("info,productionkafka::kafka=debug", &[ADMIN, TLS]),
            (
                "productionkafka::kafka::connection=off,productionkafka::kafka",
                &[ADMIN],
            ),
            ("productionkafka_transfer::mirror=debug", &[MIRROR]),
        ] {
            assert_eq!(passing_targets(filter), expected, "{filter}");
        }
    }

    #[test]
    fn an_answer_of_the_api_server_is_printed_without_its_structure() {
        #[derive(Debug, thiserror::Error)]
        #[error("read it")]
        struct Failure(#[source] Box<kube::Error>);

        let status = kube::core::Status::failure("\"east\" not found", "NotFound");
        let text = with_causes(&Failure(Box::new(kube::Error::Api(Box::new(status)))));
        assert!(
            text.starts_with("read it: \"east\" not found") && !text.contains('{'),
            "{text}"
        );
    }

    #[test]
    fn an_error_that_quotes_such_an_answer_is_printed_without_it_too() {
        let status = kube::core::Status::failure("pods is forbidden", "Forbidden");
        let error = kube::runtime::watcher::Error::InitialListFailed(kube::Error::Api(Box::new(status)));

        let text = with_causes(&error);

        assert!(text.contains("pods is forbidden") && !text.contains('{'), "{text}");
    }

    #[test]
    fn an_invalid_filter_is_named_in_the_error() {
        let error = install(LogFormat::Text, "info,kube=loud").unwrap_err();
        assert_eq!(error.to_string(), r#"read the log filter "info,kube=loud""#);
    }
}
