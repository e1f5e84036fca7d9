//! `crds/` and some files of the charts are generated from the code. A difference means that only one of the two was changed.

use productionkafka_api::forbidden_settings::{CONSTANTS, OWNED_KEYS, OWNED_PREFIXES, REPLICA_SELECTOR};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

#[test]
fn the_crds_in_the_repository_match_the_types() {
    let generated: BTreeMap<String, String> = crate::cli::crd::definitions().unwrap().into_iter().collect();
    for folder in ["crds", "charts/productionkafka-crds/files"] {
        let written: BTreeMap<String, String> = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .map(|path| {
                let name = path.file_name().unwrap().to_string_lossy().into_owned();
                (name, std::fs::read_to_string(path).unwrap())
            })
            .collect();
        for name in written.keys().chain(generated.keys()) {
            assert!(
                written.get(name) == generated.get(name),
                "{folder}/{name} isn't what the types say: run `make crds` (and delete files of kinds that are gone)"
            );
        }
    }
}

#[test]
fn the_admission_policy_has_the_operators_tables_of_broker_settings() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("charts/productionkafka/files/broker-settings.json");
    let constants: BTreeMap<_, _> = CONSTANTS.into_iter().chain([REPLICA_SELECTOR]).collect();
    let tables = json!({"constants": constants, "fields": BTreeMap::from(OWNED_KEYS), "prefixes": OWNED_PREFIXES});
    if std::env::var("INSTA_UPDATE").as_deref() == Ok("always") {
        std::fs::write(&file, format!("{tables:#}\n")).unwrap();
    }
    let written: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    assert_eq!(written, tables, "run `INSTA_UPDATE=always cargo test`");
}

#[test]
fn the_example_for_kustomize_has_every_merge_key() {
    fn compare(schema: &Value, example: &Value) {
        assert_eq!(
            schema["x-kubernetes-list-map-keys"][0], example["x-kubernetes-patch-merge-key"],
            "{}",
            schema["description"]
        );
        if let Some(items) = schema.get("items") {
            compare(items, &example["items"]);
        }
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            compare(field, &example["properties"][name]);
        }
    }

    let text = std::fs::read_to_string("examples/gitops/repository/base/merge-keys.json").unwrap();
    let example: Value = text.parse().unwrap();
    for crd in crate::cli::crd::all() {
        let of_kind = &example["definitions"][&crd.spec.names.kind];
        compare(
            &productionkafka_decisions::model::crd_schema::of(&crd)["properties"]["spec"],
            &of_kind["properties"]["spec"],
        );
    }
}
