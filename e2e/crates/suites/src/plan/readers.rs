//! Checks that `table.yaml` has what each suite reads. It follows the suite's code through the modules that it uses, and
//! collects the paths in their strings. A missing file would keep an outdated result.

use super::inputs::Inputs;
use super::table::{CODE, HARNESS, Table, is_within};
use local_cluster::{digest, paths};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

const LOCAL_CLUSTER: &str = "e2e/crates/local-cluster/src";
const CRATES: [&str; 3] = [CODE, HARNESS, LOCAL_CLUSTER];

/// Modules in these folders only run if a suite uses them. Every suite may run the others.
const OPTIONAL: [&str; 4] = [
    CODE,
    "e2e/crates/harness/src/setups",
    "e2e/crates/harness/src/tools",
    "e2e/crates/local-cluster/src/build/test_programs",
];

/// The code of a file, without its comments and unit tests.
fn code_of(file: &str) -> String {
    let text = fs::read_to_string(paths::repository().join(file)).unwrap();
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.collect::<Vec<_>>().join("\n")
}

/// Each Rust path in the code, with `/` between its names. Groups such as `a::{b, c}` are taken apart.
fn rust_paths(code: &str) -> Vec<String> {
    let code = code.replace("::", "/");
    let is_in_path = |letter: char| letter.is_alphanumeric() || "_/".contains(letter);

    let mut paths = Vec::new();
    let mut prefixes = vec![String::new()];
    for piece in code.split_inclusive(|letter| !is_in_path(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_path(letter));
        let prefix = prefixes.last().cloned().unwrap_or_default();

        if piece.ends_with("/{") {
            prefixes.push(format!("{prefix}{word}"));
            continue;
        }
        if !word.is_empty() && (word.contains('/') || !prefix.is_empty()) {
            paths.push(format!("{prefix}{word}").trim_end_matches("/self").to_owned());
        }
        if piece.ends_with('}') && !prefix.is_empty() {
            prefixes.pop();
        }
    }
    paths
}

/// The path of a file's module from the root of the checkout.
fn module_of(file: &str) -> &str {
    file.trim_end_matches(".rs")
        .trim_end_matches("/mod")
        .trim_end_matches("/lib")
}

/// Makes a Rust path in this module start at the root of the checkout.
fn absolute(module: &str, path: &str) -> String {
    let (crate_folder, _) = module.split_once("/src").unwrap();
    match path.split_once('/') {
        Some(("crate", rest)) => format!("{crate_folder}/src/{rest}"),
        Some(("e2e_harness", rest)) => format!("{HARNESS}/{rest}"),
        Some(("local_cluster", rest)) => format!("{LOCAL_CLUSTER}/{rest}"),
        Some(("self", rest)) => absolute(module, rest),
        Some(("super", rest)) => absolute(module.rsplit_once('/').unwrap().0, rest),
        _ => format!("{module}/{path}"),
    }
}

/// All that a file's code may mean by its Rust paths, which can also start with an imported name.
fn used_items(file: &str, code: &str) -> BTreeSet<String> {
    let paths = rust_paths(code);
    let direct: BTreeSet<String> = paths.iter().map(|path| absolute(module_of(file), path)).collect();

    let mut items = direct.clone();
    for (first, rest) in paths.iter().filter_map(|path| path.split_once('/')) {
        let imports = direct.iter().filter(|item| item.rsplit('/').next() == Some(first));
        items.extend(imports.map(|import| format!("{import}/{rest}")));
    }
    items
}

/// The files and folders of the checkout that the strings in a file name.
fn named_paths(file: &str, code: &str) -> Vec<String> {
    let resolve = |text: &str| {
        let rest = text.trim_start_matches("../");
        let levels = text.matches("../").count();
        let start = if levels > 0 {
            Path::new(file).ancestors().nth(levels + 1)
        } else {
            None
        };
        start.unwrap_or(Path::new("")).join(rest).display().to_string()
    };

    let named = code.split('"').filter(|text| !text.contains(' ')).map(resolve);
    let exists = |path: &String| path.contains(['/', '.']) && paths::repository().join(path).exists();
    named.filter(exists).collect()
}

/// For each Rust file, the modules that it uses and the paths that it names.
fn reads_by_file() -> BTreeMap<String, Vec<String>> {
    let root = paths::repository();
    let files = CRATES
        .iter()
        .flat_map(|folder| digest::files(&root.join(folder)).unwrap());
    let files = files.filter(|file| file.extension() == Some("rs".as_ref()));
    let files = files.map(|file| file.strip_prefix(&root).unwrap().display().to_string());
    let files: Vec<String> = files.filter(|file| !is_list_of_suites(file)).collect();

    let by_module: BTreeMap<&Path, &String> = files.iter().map(|file| (Path::new(module_of(file)), file)).collect();
    let file_with = |item: String| {
        Path::new(&item)
            .ancestors()
            .find_map(|module| by_module.get(module).copied())
            .cloned()
    };

    let reads = |file: &String| {
        let code = code_of(file);
        let used = used_items(file, &code).into_iter().filter_map(file_with);
        (file.clone(), used.chain(named_paths(file, &code)).collect())
    };
    files.iter().map(reads).collect()
}

/// Such a file names suites without running them.
fn is_list_of_suites(file: &str) -> bool {
    let below = file.strip_prefix(CODE).unwrap_or_default();
    below.ends_with("/mod.rs") && below.matches('/').count() <= 2
}

fn reached_from<'a>(mut pending: Vec<&'a String>, reads: &'a BTreeMap<String, Vec<String>>) -> BTreeSet<&'a String> {
    let mut reached = BTreeSet::new();
    while let Some(file) = pending.pop() {
        if reached.insert(file) {
            pending.extend(reads.get(file).into_iter().flatten());
        }
    }
    reached
}

#[test]
fn every_file_that_the_code_of_a_suite_names_counts_for_its_result() {
    let table = Table::read().unwrap();
    let reads = reads_by_file();
    let mut missing = Vec::new();
    let mut pages = BTreeSet::new();

    for (suite, row) in &table.suites {
        let own: Vec<String> = row.paths().filter(|path| is_within(path, CODE)).collect();
        let is_own = |file: &str| own.iter().any(|path| is_within(file, path));
        let is_optional = |file: &str| OPTIONAL.iter().any(|folder| is_within(file, folder));
        let start = reads.keys().filter(|file| is_own(file) || !is_optional(file));

        let reached = reached_from(start.collect(), &reads);
        let inputs = Inputs::of(&table, suite).unwrap();
        let uncounted = reached.iter().filter(|path| !inputs.contains(path));
        missing.extend(uncounted.map(|path| format!("{suite}: {path}")));
        pages.extend(reached.into_iter().filter(|path| is_within(path, "docs")));
    }

    assert!(
        missing.is_empty(),
        "add these to their suites in plan/table.yaml: {missing:#?}"
    );
    assert!(pages.len() >= 10, "only {pages:?} were found");
}

#[test]
fn each_way_to_use_a_module_is_found() {
    let readme = format!("{HARNESS}/setups/readme");

    for (file, code, is_used) in [
        (
            "tools/a.rs",
            "use e2e_harness::setups::{backup::{self, B}, readme::remove};",
            true,
        ),
        ("tools/a.rs", "if a { crate::setups::readme::remove(context) }", true),
        (
            "tools/a.rs",
            "use crate::{setups, B}; setups::readme::remove(context)",
            true,
        ),
        ("setups/a/b.rs", "use super::super::readme;", true),
        ("setups/mod.rs", "readme::remove(context)", true),
        ("tools/a.rs", "use super::readme;", false),
        ("setups/mod.rs", "pub mod readme;", false),
    ] {
        let items = used_items(&format!("{HARNESS}/{file}"), code);
        assert_eq!(items.iter().any(|item| is_within(item, &readme)), is_used, "{items:?}");
    }
}
