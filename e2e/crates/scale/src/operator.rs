//! The operator's process, and what it has used.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use crate::api::text;

const METRICS_ADDRESS: &str = "127.0.0.1:8080";

/// The settings of glibc's allocator in the chart's Deployment.
const ALLOCATOR: [(&str, &str); 4] = [
    ("MALLOC_ARENA_MAX", "1"),
    ("MALLOC_MMAP_THRESHOLD_", "131072"),
    ("MALLOC_TRIM_THRESHOLD_", "1048576"),
    ("GLIBC_TUNABLES", "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0"),
];

pub struct Operator {
    process: Child,
    audit_log: PathBuf,
}

/// Requests to the API server, without watches and the Lease.
#[derive(Default)]
pub struct Requests {
    pub reads: u32,
    pub writes: u32,
}

impl Operator {
    /// The process ends when the value is dropped. There is no cluster DNS, so it gets `hosts` as its `/etc/hosts`, in
    /// a mount namespace of its own.
    pub fn start(program: &Path, audit_log: &Path, memory_limit: &str, hosts: &Path) -> Result<Self> {
        let log = File::create(audit_log.with_file_name("operator.log"))?;
        let process = Command::new("unshare")
            .args(["--mount", "sh", "-c", r#"mount --bind "$0" /etc/hosts && exec "$@""#])
            .args([hosts, program])
            .args(["run", "--http-address", METRICS_ADDRESS])
            .env("MEMORY_LIMIT", memory_limit)
            .envs(ALLOCATOR)
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .context("start the operator")?;

        Ok(Self {
            process,
            audit_log: audit_log.to_owned(),
        })
    }

    fn read_proc_file(&self, file: &str) -> Result<String> {
        let id = self.process.id().context("the operator has ended")?;
        Ok(fs::read_to_string(format!("/proc/{id}/{file}"))?)
    }

    /// A line of `/proc/PID/status` in MiB: `VmRSS` is the resident memory, `VmHWM` its peak, and `RssAnon` the part
    /// that isn't mapped from the binary's file.
    pub fn memory(&self, name: &str) -> Result<f64> {
        let status = self.read_proc_file("status")?;
        let kib = status
            .lines()
            .find_map(|line| line.strip_prefix(name)?.split_whitespace().nth(1))
            .context("the operator has ended")?;
        Ok(kib.parse::<f64>()? / 1024.0)
    }

    /// CPU time in seconds: fields 14 and 15 of proc_pid_stat(5), in hundredths.
    pub fn cpu(&self) -> Result<f64> {
        let stat = self.read_proc_file("stat")?;
        let ticks = stat.split_whitespace().skip(13).take(2).map(str::parse::<f64>);
        Ok(ticks.sum::<Result<f64, _>>()? / 100.0)
    }

    /// The current end of the audit log, for [`Self::requests_since`].
    pub fn audit_position(&self) -> Result<u64> {
        Ok(fs::metadata(&self.audit_log)?.len())
    }

    pub fn requests_since(&self, position: u64) -> Result<Requests> {
        let mut log = BufReader::new(File::open(&self.audit_log)?);
        log.seek(SeekFrom::Start(position))?;

        let is_counted = |line: &String| line.contains(r#""userAgent":"productionkafka/"#) && !line.contains("/leases");
        let lines = log.lines().map_while(Result::ok).filter(is_counted);

        let mut requests = Requests::default();
        for entry in lines.filter_map(|line| serde_json::from_str(&line).ok()) {
            match text(&entry, "/verb") {
                "watch" => {}
                "get" | "list" => requests.reads += 1,
                _ => requests.writes += 1,
            }
        }
        Ok(requests)
    }
}

/// One scrape of the operator.
pub struct Metrics(String);

impl Metrics {
    pub async fn read() -> Result<Self> {
        let mut connection = TcpStream::connect(METRICS_ADDRESS).await?;
        connection.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").await?;
        let mut metrics = String::new();
        connection.read_to_string(&mut metrics).await?;
        anyhow::ensure!(
            metrics.contains("\"completed\""),
            "the operator reports no reconciliations"
        );
        Ok(Self(metrics))
    }

    /// The values of the series whose names end like this, and that have this text among their labels.
    fn values(&self, name: &str, label: &str) -> impl Iterator<Item = f64> {
        self.0.lines().filter_map(move |line| {
            let (series, value) = line.rsplit_once(' ')?;
            let (full_name, labels) = series.split_once('{')?;
            (full_name.ends_with(name) && labels.contains(label)).then(|| value.parse().ok())?
        })
    }

    pub fn sum(&self, name: &str, label: &str) -> f64 {
        self.values(name, label).fold(0.0, |sum, value| sum + value)
    }

    pub fn series_above_zero(&self, name: &str) -> u32 {
        self.values(name, "").map(|value| u32::from(value > 0.0)).sum()
    }
}
