//! The logs of a pod's containers.

use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::Objects;
use futures::AsyncReadExt as _;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::LogParams;

/// The log of one run of a container.
pub struct Log {
    namespace: String,
    pub pod: String,
    container: String,
    is_previous: bool,
}

impl Log {
    pub fn all_of(pod: &Pod) -> Vec<Self> {
        let statuses = pod.status.iter();
        let containers = statuses.flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);

        let mut all = Vec::new();
        for container in containers.flatten().flatten() {
            let log = |is_previous| Self {
                namespace: pod.namespace().unwrap_or_default(),
                pod: pod.name_any(),
                container: container.name.clone(),
                is_previous,
            };
            all.push(log(false));
            if container.restart_count > 0 {
                all.push(log(true));
            }
        }
        all
    }

    /// In the archive.
    pub fn path(&self) -> String {
        let suffix = if self.is_previous { "-previous" } else { "" };
        format!("logs/{}/{}{suffix}.log", self.pod, self.container)
    }

    /// Also returns what has arrived before an error.
    pub async fn read(&self, client: &kube::Client, tail: u32) -> (Vec<u8>, Result<usize, CommandError>) {
        let pods = Objects::<Pod>::in_namespace(client, &self.namespace);
        let params = LogParams {
            container: Some(self.container.clone()),
            previous: self.is_previous,
            timestamps: true,
            tail_lines: Some(tail.into()),
            ..LogParams::default()
        };

        let mut text = Vec::new();
        let read = async {
            let mut stream = Box::pin(pods.api.log_stream(&self.pod, &params).await?);
            stream.read_to_end(&mut text).await.map_err(kube::Error::ReadEvents)
        };
        let result = pods.call("read the log of", &self.pod, read).await;
        (text, result)
    }
}
