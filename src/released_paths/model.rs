//! The released names of `model`.

pub use productionkafka_decisions::model::{
    ChainIssuers, ClientAuth, ClientListener, Cluster, ClusterNames, ClusterState, ExternalCas, Finding, Findings,
    FormerAddress, KafkaUuid, KafkaVersion, ListenerAddress, ListenerTransition, MaintenancePolicy, MountedVolume,
    Node, NodeNames, NodeVolume, NodeVolumes, ObservedListeners, Pool, Roles, Schedule, SecuritySettings,
    TokenLifetimes, UpgradePolicy, ValidationFacts, VolumeClaim, WindowError, WindowState, Zones, node_address_key,
    with_port,
};

pub use productionkafka_decisions::model::validate::validate;

pub mod age {
    pub use productionkafka_decisions::model::time::age::is_recent;
}

pub mod backoff {
    pub use productionkafka_decisions::model::time::backoff::{backoff, is_waiting};
}

pub mod broker_keys {
    pub use productionkafka_decisions::model::settings::broker_keys::{names, problem};
}

pub mod cluster {
    pub use productionkafka_decisions::model::cluster::{
        Cluster, ExternalCas, MaintenancePolicy, MountedVolume, Node, SecuritySettings, TokenLifetimes, UpgradePolicy,
    };
}

pub mod cluster_state {
    pub use productionkafka_decisions::model::state::cluster_state::{
        ClusterState, FirstFormat, KEY, RecoveryDecision, format_key,
    };
}

pub mod config_values {
    pub use productionkafka_decisions::model::settings::config_values::{TIME_SYNONYMS, TimeSynonym, is_same};
}

pub mod connect {
    pub use productionkafka_decisions::model::connect::{
        ConnectNames, PROVIDER, SECRETS, SecretReference, with_secret_paths,
    };
}

pub mod dynamic_config {
    pub use productionkafka_decisions::model::settings::dynamic_config::{POOLS, accepts, is_dynamic, is_pool, step};
}

pub mod encryption_at_rest {
    pub use productionkafka_decisions::model::disks::encryption_at_rest::{
        ANNOTATION, VolumeEncryption, class_of, judge, of_cluster,
    };
}

pub mod kafka_uuid {
    pub use productionkafka_decisions::model::state::kafka_uuid::KafkaUuid;
}

pub mod listener_changes {
    pub use productionkafka_decisions::model::listeners::listener_changes::{
        IN_SECRETS, ListenerRecord, ListenerRecords,
    };
}

pub mod log_levels {
    pub use productionkafka_decisions::model::settings::log_levels::{AUTHORIZER, ROOT, at_start, covers};
}

pub mod maintenance_windows {
    pub use productionkafka_decisions::model::time::maintenance_windows::{Schedule, WindowError, WindowState, state};
}

pub mod names {
    pub use productionkafka_decisions::model::names::{
        ClaimedDisk, ClusterKey, ClusterNames, NodeNames, cluster_key, credentials, volume,
    };
}

pub mod observed_state {
    pub use productionkafka_decisions::model::state::observed_state::{
        AutomaticRebalance, DailySamples, DeniedWrites, GrownVolume, GrownVolumes, Halt, KEY, ObservedState,
        ServedClaim, TieredStorageState, UploadedSegments, VolumeId,
    };
}

pub mod ports {
    pub use productionkafka_decisions::model::listeners::ports::{CONNECT, CONTROLLER, MESH, METRICS, REPLICATION};
}

pub mod principals {
    pub use productionkafka_decisions::model::principals::{
        ACL_JOB, ANONYMOUS, BACKUP, EVERYONE, MAPPING, MIRROR, NODE, Names, OPERATOR, Principals, RESTORE, all,
    };
}

pub mod properties {
    pub use productionkafka_decisions::model::settings::properties::text;
}

pub mod quantities {
    pub use productionkafka_decisions::model::quantities::{LONGEST, MIB, bytes, duration, milli, parse_bytes};
}

pub mod remaining_objects {
    pub use productionkafka_decisions::model::state::remaining_objects::{
        RemainingClaim, RemainingNode, RemainingObjects,
    };
}

pub mod similar_names {
    pub use productionkafka_decisions::model::text::similar_names::nearest;
}

pub mod start_check {
    pub use productionkafka_decisions::model::start_check::{
        ACCEPT_DATA_LOSS, BLOCKED_EXIT_CODE, FILE, StartCheck, VOLUME_FULL,
    };
}

pub mod tiered_storage {
    pub use productionkafka_decisions::model::tiered_storage::{
        DEFAULT_LOCAL_RETENTION, METADATA_TOPIC, PLUGIN_PREFIX, VOLUME_PREFIX,
    };
}

pub mod validate {
    pub use productionkafka_decisions::model::validate::{
        empty_zones, is_dns_label, is_reference, throttle, validate, without_invalid_requests,
    };

    pub mod backup {
        pub use productionkafka_decisions::model::validate::backup::{interval, pods, retention, secrets, until};
    }

    pub mod exceptions {
        pub use productionkafka_decisions::model::validate::security::exceptions::{anonymous_access, check, of};
    }

    pub mod listeners {
        pub use productionkafka_decisions::model::validate::listeners::{
            CERTIFICATE, SecretReference, TAKEN, check, named, peers,
        };
    }

    pub mod workers {
        pub use productionkafka_decisions::model::validate::workers::{connect, connector, pods, template_secrets};
    }
}

pub mod version {
    pub use productionkafka_decisions::model::version::{CATALOGUE, KAFKA_VERSION, KafkaVersion, METADATA};
}

pub mod volumes {
    pub use productionkafka_decisions::model::disks::volumes::{NodeVolume, NodeVolumes};
}

pub mod vulnerabilities {
    pub use productionkafka_decisions::model::vulnerabilities::of;
}

pub mod workload {
    pub use productionkafka_decisions::model::workload::{BrokerLimits, TieredShare, Workload};
}

pub mod zones {
    pub use productionkafka_decisions::model::zones::{VolumeZone, WorkerNode, Zones};
}
