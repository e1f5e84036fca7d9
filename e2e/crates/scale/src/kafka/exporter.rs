//! Plays the JMX exporter of a broker at which no login fails. It has no other metrics.

use anyhow::{Result, ensure};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

use super::state::{Activity, Node};

const FAILED_LOGINS: &str = "kafka_server_socket_server_metrics_failed_authentication";

pub async fn serve_connection(mut stream: TcpStream, node: Node) -> Result<()> {
    let mut lines = BufReader::new(&mut stream).lines();
    let request = lines.next_line().await?.unwrap_or_default();
    ensure!(request.contains(FAILED_LOGINS), "{request} isn't scripted");

    // A socket that is closed with unread headers resets the connection.
    while lines.next_line().await?.is_some_and(|header| !header.is_empty()) {}
    node.cluster.lock().count(Activity::LoginReading);

    let labels = r#"{listener="SCRAM",network_processor="0"}"#;
    let body = format!("{FAILED_LOGINS}_total{labels} 0.0\n{FAILED_LOGINS}_rate{labels} 0.0\n");
    let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    Ok(stream.write_all(response.as_bytes()).await?)
}
