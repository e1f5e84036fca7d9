//! `log4j2.yaml`: logs everything to standard output, with times in UTC, and the authorizer's decisions as audit log.
//! Errors that end Kafka also go to the termination message of Kubernetes. The last lines of the log aren't sufficient
//! for that, because Kafka logs a lot during an orderly shutdown.

use crate::model::settings::log_levels::ROOT;
use productionkafka_api::{Audit, LogFormat, LogLevel};
use serde_json::Value;
use std::collections::BTreeMap;

/// Pattern of a log line. The operator also parses it for the status.
const LINE: &str = "%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z'}{UTC} %p %m (%c)%n";

/// The same for the standard output of a node. Clients choose names of groups, which can contain a line break and a forged
/// event after it. So only the first line of an event begins without a tab.
const INDENTED_LINE: &str = concat!(
    "%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z'}{UTC} %p ",
    "%replace{%m (%c)%n%ex}{([\r\n])([^\t\r\n])}{$1\t$2}"
);

/// The same as JSON, with the keys that `model::text::log_line` reads. Kafka's image has no layout for JSON, but a pattern can
/// escape for it.
const JSON_LINE: &str = concat!(
    r#"{"timestamp":"%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z'}{UTC}","level":"%p","message":"%enc{%m}{JSON}","#,
    r#""logger":"%enc{%c}{JSON}","thread":"%enc{%t}{JSON}"%notEmpty{,"exception":"%enc{%ex}{JSON}"}}%n"#
);

/// Logs the error that ends a worker.
const WORKER_MAIN: &str = "org.apache.kafka.connect.cli";
/// Logs each request.
const REST_SERVER: &str = "org.apache.kafka.connect.runtime.rest.RestServer";

/// The settings of the layout for standard output. `message` is the pattern of the message.
fn layout(format: LogFormat, message: &str) -> String {
    let quoted = |line: &str| Value::from(line.replace("%m", message));
    match format {
        LogFormat::Text => format!("pattern: {}", quoted(LINE)),
        // Otherwise the stack trace would follow on lines of its own, too.
        LogFormat::Json => format!("pattern: {}\n        alwaysWriteExceptions: false", quoted(JSON_LINE)),
    }
}

fn indented_layout() -> String {
    format!(
        "pattern: {}\n        alwaysWriteExceptions: false",
        Value::from(INDENTED_LINE)
    )
}

/// The file of a Connect worker. Each line names its connector and task. Classes that log all their settings are
/// silent, because the references to Secrets are resolved in them.
pub fn of_worker(format: LogFormat, levels: &BTreeMap<String, LogLevel>) -> String {
    let layout = layout(format, "%X{connector.context}%m");

    let mut levels: BTreeMap<&str, LogLevel> = levels.iter().map(|(name, level)| (name.as_str(), *level)).collect();
    let root = levels.remove(ROOT).unwrap_or(LogLevel::Info).as_str();
    let cli = levels.remove(WORKER_MAIN).unwrap_or(LogLevel::Info).as_str();
    levels.entry(REST_SERVER).or_insert(LogLevel::Warn);
    let others: String = levels
        .iter()
        .map(|(name, level)| format!("    - name: \"{name}\"\n      level: {}\n", level.as_str()))
        .collect();

    format!(
        r#"Configuration:
  status: WARN
  Appenders:
    Console:
      name: STDOUT
      target: SYSTEM_OUT
      StringMatchFilter: {{text: "Config values:", onMatch: DENY, onMismatch: NEUTRAL}}
      PatternLayout:
        {layout}
    File:
      name: TERMINATION
      fileName: /dev/termination-log
      createOnDemand: true
      PatternLayout:
        pattern: "{LINE}%ex{{2}}"
  Loggers:
    Root:
      level: {root}
      AppenderRef:
      - ref: STDOUT
    Logger:
    - name: {WORKER_MAIN}
      level: {cli}
      AppenderRef:
      - ref: TERMINATION
        level: ERROR
{others}"#
    )
}

/// Text of the file. The authorizer logs denied requests at INFO and allowed ones at DEBUG.
pub fn log4j2(format: LogFormat, audit: Audit) -> String {
    let layout = match format {
        LogFormat::Text => indented_layout(),
        LogFormat::Json => layout(format, "%m"),
    };
    let authorizer = match audit {
        Audit::Denied => "INFO",
        Audit::All => "DEBUG",
    };

    format!(
        r#"Configuration:
  status: WARN
  Appenders:
    Console:
      name: STDOUT
      target: SYSTEM_OUT
      PatternLayout:
        {layout}
    File:
      name: TERMINATION
      fileName: /dev/termination-log
      createOnDemand: true
      PatternLayout:
        pattern: "{LINE}"
  Loggers:
    Root:
      level: INFO
      AppenderRef:
      - ref: STDOUT
    Logger:
    - name: kafka.Kafka$
      level: INFO
      AppenderRef:
      - ref: TERMINATION
        level: ERROR
    - name: org.apache.kafka.server.fault.ProcessTerminatingFaultHandler
      level: INFO
      AppenderRef:
      - ref: TERMINATION
        level: ERROR
    - name: kafka.authorizer.logger
      level: {authorizer}
    - name: kafka.request.logger
      level: WARN
    - name: kafka.network.RequestChannel$
      level: WARN
    - name: org.apache.kafka.common.utils.AppInfoParser
      level: WARN
    - name: org.apache.kafka.clients.admin.AdminClientConfig
      level: WARN
"#
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::settings::log_levels::{ROOT, at_start};
    use serde_json::Value;
    use std::collections::BTreeMap;

    /// The operator restores these levels when a logger is removed from the resource.
    #[test]
    fn the_file_has_the_levels_that_the_model_knows() {
        for audit in [Audit::Denied, Audit::All] {
            let file: Value = crate::test_support::yaml::from_str(&log4j2(LogFormat::Text, audit)).unwrap();
            let loggers = &file["Configuration"]["Loggers"];
            let text = |value: &Value| value.as_str().unwrap().to_owned();
            let mut found = BTreeMap::from([(ROOT.to_owned(), text(&loggers["Root"]["level"]))]);
            for logger in loggers["Logger"].as_array().unwrap() {
                found.insert(text(&logger["name"]), text(&logger["level"]));
            }

            let known = at_start(audit);
            let known = known
                .iter()
                .map(|(name, level)| ((*name).to_owned(), level.as_str().to_owned()));
            assert_eq!(found, known.collect::<BTreeMap<_, _>>(), "{audit:?}");
        }
    }
}
