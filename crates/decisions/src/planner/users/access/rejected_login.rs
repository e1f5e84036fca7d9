//! The line that a broker logs for a failed login (`Selector.pollSelectionKeys`). It has the client's address, but no
//! user name. A connection that is only opened and closed has no such line.

use crate::model::text::log_line;
use jiff::Timestamp;
use productionkafka_api::LoginFailure;
use std::net::IpAddr;

/// How Kafka's messages begin. The others come from a SASL mechanism that has rejected the credentials.
const REASONS: [(&str, LoginFailure); 6] = [
    ("SSL handshake failed", LoginFailure::Tls),
    ("Failed to process post-handshake messages", LoginFailure::Tls),
    // The bytes aren't Kafka's protocol: TLS on a port without it, or a health check.
    (
        "Failing SASL authentication due to invalid receive size",
        LoginFailure::Tls,
    ),
    ("Unsupported SASL mechanism", LoginFailure::Mechanism),
    ("Unexpected Kafka request", LoginFailure::NoLogin),
    ("Unexpected ApiVersions request", LoginFailure::NoLogin),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RejectedLogin {
    pub at: Timestamp,
    pub address: IpAddr,
    pub reason: LoginFailure,
}

impl RejectedLogin {
    /// `None` for any other line. Clients choose parts of messages, so each part is read at its fixed place.
    pub fn parse(line: &str) -> Option<Self> {
        let line = log_line::as_text(line);
        let (time, rest) = line.split_once(' ')?;
        let (_server, message) = rest.strip_prefix("INFO [SocketServer ")?.split_once("] ")?;

        let rest = message.strip_prefix("Failed ")?.trim_start_matches("re-");
        let (peer, rest) = rest.strip_prefix("authentication with ")?.split_once(" (channelId=")?;
        let (_host_name, address) = peer.rsplit_once('/')?;
        let (_channel, why) = rest.split_once(") (")?;

        let known = REASONS.iter().find(|(start, _)| why.starts_with(start));
        Some(Self {
            // An indented line, which continues the event before it, has no time.
            at: time.parse().ok()?,
            address: address.parse().ok()?,
            reason: known.map_or(LoginFailure::Credentials, |(_, reason)| *reason),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::access::observations::Observations;
    use serde_json::json;

    const TIME: &str = "2027-01-05T09:00:00.123Z";
    const LOGGER: &str = "org.apache.kafka.common.network.Selector";
    const WRONG: &str =
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512";

    fn message(why: &str) -> String {
        format!(
            "[SocketServer listenerType=BROKER, nodeId=0] Failed authentication with /10.0.0.7 \
             (channelId=10.0.0.2:9094-10.0.0.7:41862-3-17) ({why})"
        )
    }

    fn line(why: &str) -> String {
        format!("{TIME} INFO {} ({LOGGER})", message(why))
    }

    #[test]
    fn each_message_of_kafka_has_its_reason() {
        let as_json = json!({"timestamp": TIME, "level": "INFO", "message": message(WRONG), "logger": LOGGER});
        let forged = format!("{TIME} INFO Principal = User:a is Denied {}", message(WRONG));

        for (text, expected) in [
            (line(WRONG), Some(LoginFailure::Credentials)),
            (as_json.to_string(), Some(LoginFailure::Credentials)),
            (
                line(WRONG).replace("Failed auth", "Failed re-auth"),
                Some(LoginFailure::Credentials),
            ),
            (line("SSL handshake failed"), Some(LoginFailure::Tls)),
            (
                line("Unsupported SASL mechanism ) (SSL handshake failed"),
                Some(LoginFailure::Mechanism),
            ),
            (
                line("Unexpected Kafka request of type METADATA during SASL handshake."),
                Some(LoginFailure::NoLogin),
            ),
            (format!("\t{}", line(WRONG)), None),
            (forged, None),
        ] {
            let found = RejectedLogin::parse(&text);
            assert_eq!(found.map(|login| login.reason), expected, "{text}");
            assert!(found.is_none_or(|login| login.address.to_string() == "10.0.0.7"));
        }
    }

    #[test]
    fn failures_are_counted_by_client_and_reason() {
        let mut observations = Observations::default();
        for why in [WRONG, "SSL handshake failed", WRONG] {
            observations.add_rejected(RejectedLogin::parse(&line(why)).unwrap());
        }
        observations.assign(std::collections::BTreeMap::new());

        let counts: Vec<String> = observations
            .failed_logins
            .iter()
            .map(|((client, reason), count)| format!("{client} {reason} {count}"))
            .collect();
        assert_eq!(counts, ["address 10.0.0.7 Credentials 2", "address 10.0.0.7 Tls 1"]);
    }
}
