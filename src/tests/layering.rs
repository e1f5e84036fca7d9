//! Checks which modules import which, and that pure modules must not use a clock, randomness, files or the network. Most
//! rules search the source text.
//!
//! Layers: cli → controller → k8s → {render, planner, pki} → model → api; kafka and runtime know nothing of clusters.

use super::imports::{Imports, circles, imports, is_test_item};
use super::sources::{Crate, Module, SourceFile, source_files};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Modules in which the same input always gives the same output.
const PURE: [&str; 7] = ["api", "model", "pki", "planner", "render", "stored", "strimzi"];

/// Names that pure modules must not use, because the output would depend on more than the input.
const IMPURE: [&str; 15] = [
    "Timestamp::now",
    "Zoned::now",
    "SystemTime",
    "Instant::now",
    "std::env",
    "std::fs",
    "std::net::Tcp",
    "tokio",
    "kube::Client",
    "kube::Api",
    "kube::client",
    "kube::runtime",
    "kube_runtime",
    "SystemRandom",
    "rand::",
];

/// Exceptions: module, name and reason.
const ALLOWED: [(&str, &str, &str); 2] = [
    (
        "pki",
        "SystemRandom",
        "keys and serials are random by nature; everything else of a certificate comes in",
    ),
    ("pki", "rand::", "the same"),
];

/// What each module may import besides itself and `secret`. Modules that aren't listed may import all that Cargo
/// allows their crate.
const MAY_IMPORT: [(&str, &[&str]); 15] = [
    ("backup", &["api", "kafka", "mirror", "stored_copies"]),
    (
        "agent",
        &[
            "backup",
            "connect",
            "kafka",
            "mirror",
            "model",
            "pki",
            "planner",
            "render",
            "runtime",
            "stored",
            "stored_copies",
            "unsafe_recovery",
        ],
    ),
    ("connect", &["api", "runtime"]),
    ("error", &["kafka", "pki"]),
    ("k8s", &["api", "error", "model", "render", "runtime"]),
    ("kafka", &[]),
    ("mirror", &["api", "connect", "kafka", "runtime", "stored_copies"]),
    ("overview", &["api", "planner", "render", "runtime", "stored"]),
    ("secret", &[]),
    ("strimzi", &["api", "model", "planner", "render"]),
    ("unsafe_recovery", &[]),
    ("model", &["api"]),
    ("pki", &["api", "model"]),
    // The planner decides in terms of the Kafka client's types.
    (
        "planner",
        &["api", "kafka", "model", "pki", "render", "stored", "unsafe_recovery"],
    ),
    ("render", &["api", "model"]),
];

/// Maximum number of lines of a source file. Tests, comments and blank lines don't count, so packing code gains nothing.
const LONGEST_FILE: usize = 450;

/// The name by which the rules know a module: that of its crate, or of its top module in a crate with several layers.
fn layer_of(module: &[String]) -> &str {
    let top = module.get(1).map_or("lib", String::as_str);
    match module[0].as_str() {
        "productionkafka_api" => "api",
        "productionkafka_runtime" => "runtime",
        "productionkafka_kafka_client" if !["secret", "unsafe_recovery"].contains(&top) => "kafka",
        "productionkafka_transfer" if top == "stored" => "stored_copies",
        _ => top,
    }
}

struct Source {
    /// From the root of the repository.
    path: PathBuf,
    layer: String,
    /// The code without tests and comments: number and text of each line.
    lines: Vec<(usize, String)>,
}

impl Source {
    fn length(&self) -> usize {
        self.lines.iter().filter(|(_, line)| !line.is_empty()).count()
    }
}

/// Every source file that isn't a test, without the test module at its end.
fn sources() -> Vec<Source> {
    let read = |file: SourceFile| source(file.path.clone(), layer_of(&file.module), &file.text());
    source_files().into_iter().map(read).collect()
}

fn source(path: PathBuf, layer: &str, text: &str) -> Source {
    // A test module with a body ends the file; `mod tests;` doesn't.
    let mut code: Vec<&str> = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let inline = |next: &&str| next.starts_with("mod ") && next.ends_with('{');
        if line == "#[cfg(test)]" && lines.peek().is_some_and(inline) {
            break;
        }
        code.push(line);
    }
    let numbered = code
        .iter()
        .enumerate()
        .map(|(index, line)| (index + 1, (*line).to_owned()));
    Source {
        path,
        layer: layer.to_owned(),
        lines: numbered
            .filter(|(_, line)| !line.trim_start().starts_with("//"))
            .collect(),
    }
}

/// Lines in files of `module` that contain one of `words`.
fn named(sources: &[Source], module: &str, words: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for source in sources.iter().filter(|source| source.layer == module) {
        for (number, line) in &source.lines {
            for word in words.iter().filter(|word| line.contains(**word)) {
                found.push(format!("{}:{number} names {word}", source.path.display()));
            }
        }
    }
    found
}

#[test]
fn all_source_files_are_checked() {
    let sources = sources();
    let with_rules = MAY_IMPORT.map(|(module, _)| module).into_iter().chain(PURE);
    for module in with_rules.chain(["runtime", "controller", "cli", "lib"]) {
        assert!(sources.iter().any(|source| source.layer == module), "{module}");
    }
    assert_ne!(named(&sources, "render", &["fn desired_objects"]), [] as [String; 0]);
}

#[test]
fn forbidden_names_are_found_with_their_line() {
    let bad = "//! std::env in a comment is fine\nuse std::env;\nuse crate::controller::x;\n#[cfg(test)]\nmod tests {\nuse tokio;\n}";
    let sources = [source(PathBuf::from("render/x.rs"), "render", bad)];
    assert_eq!(named(&sources, "render", &IMPURE), ["render/x.rs:2 names std::env"]);
    assert_eq!(
        named(&sources, "render", &["crate::controller"]),
        ["render/x.rs:3 names crate::controller"]
    );
    let outside = "#[cfg(test)]\nmod tests;\nuse tokio;";
    let sources = [source(PathBuf::from("model/x.rs"), "model", outside)];
    assert_eq!(named(&sources, "model", &IMPURE).len(), 1);
}

#[test]
fn pure_modules_use_no_client_clock_randomness_or_environment() {
    let sources = sources();
    for module in PURE {
        let allowed = |word: &&str| !ALLOWED.iter().any(|(of, what, _)| *of == module && what == word);
        let words: Vec<&str> = IMPURE.into_iter().filter(|word| allowed(word)).collect();
        assert_eq!(named(&sources, module, &words), Vec::<String>::new());
    }
}

#[test]
fn the_clients_of_kafka_and_connect_do_not_use_kubernetes_libraries() {
    let words = ["kube::", "use kube", "k8s_openapi"];
    for module in ["kafka", "connect"] {
        assert_eq!(named(&sources(), module, &words), Vec::<String>::new());
    }
}

#[test]
fn no_layer_imports_a_higher_one() {
    let files = source_files();
    let imports = imports(&files);
    let path_of = |module: &Module| files.iter().find(|file| file.module == *module).unwrap().path.clone();

    let mut wrong = Vec::new();
    let mut seen = BTreeSet::new();
    for (layer, may_import) in MAY_IMPORT {
        let of_layer = imports.iter().filter(|(file, _)| layer_of(file) == layer);
        for (file, target) in of_layer.flat_map(|(file, of)| of.iter().map(move |target| (file, target))) {
            let imported = layer_of(target);
            seen.insert(imported);
            if imported != layer && imported != "secret" && !may_import.contains(&imported) {
                wrong.push(format!(
                    "{} imports {}",
                    path_of(file).display(),
                    path_of(target).display()
                ));
            }
        }
    }

    assert_eq!(wrong, Vec::<String>::new());
    assert!(
        seen.contains("api") && seen.contains("runtime"),
        "imports from other crates aren't found"
    );
}

#[test]
fn there_are_no_import_cycles() {
    let of_e2e = [
        "e2e/crates/tasks/src",
        "e2e/crates/local-cluster/src",
        "e2e/crates/harness/src",
        "e2e/crates/suites/src",
    ]
    .map(|folder| Crate { name: folder, folder }.source_files());
    for files in of_e2e.into_iter().chain([source_files()]) {
        let imports = imports(&files);
        assert!(imports.values().map(BTreeSet::len).sum::<usize>() > imports.len());
        assert_eq!(circles(&imports), Vec::<String>::new());
    }

    let module = |name: &str| vec![name.to_owned()];
    let circle = [("a", "b"), ("b", "c"), ("c", "b"), ("d", "a")];
    let circle = circle.map(|(file, of)| (module(file), BTreeSet::from([module(of)])));
    assert_eq!(circles(&Imports::from(circle)), ["b", "c"]);
}

#[test]
fn nothing_is_logged_in_the_debug_format() {
    let call = regex::Regex::new(r"tracing::(trace|debug|info|warn|error)!\([^;]*").unwrap();
    let debug_format = regex::Regex::new(r"[(,=]\s*\?\w|:#?\?\}").unwrap();

    let mut found = Vec::new();
    for source in sources() {
        let code: String = source.lines.iter().map(|(_, line)| line.as_str()).collect();
        let calls = call.find_iter(&code).map(|found| found.as_str().to_owned());
        found.extend(calls.filter(|call| debug_format.is_match(call)));
    }
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn no_source_file_is_too_long() {
    let long: Vec<String> = sources()
        .iter()
        .filter(|source| source.length() > LONGEST_FILE)
        .map(|source| format!("{} has {} lines", source.path.display(), source.length()))
        .collect();
    assert_eq!(
        long,
        Vec::<String>::new(),
        "split files of more than {LONGEST_FILE} lines"
    );
}

/// A tuple would get around clippy's limit for the number of arguments.
#[test]
fn no_function_takes_several_arguments_as_a_tuple() {
    struct Found(Vec<String>);
    impl syn::visit::Visit<'_> for Found {
        fn visit_signature(&mut self, function: &syn::Signature) {
            let is_tuple =
                |one: &syn::FnArg| matches!(one, syn::FnArg::Typed(one) if matches!(*one.pat, syn::Pat::Tuple(_)));
            if function.inputs.len() > 1 && function.inputs.iter().any(is_tuple) {
                self.0.push(function.ident.to_string());
            }
        }
    }
    let mut found = Found(Vec::new());
    for file in source_files() {
        for item in file.parsed().items.iter().filter(|item| !is_test_item(item)) {
            syn::visit::visit_item(&mut found, item);
        }
    }
    assert_eq!(found.0, Vec::<String>::new(), "pass a struct instead");
}

/// Finds `let (a, b) = (x, y);` without `else`, and `(a, b) = (x, y);`, outside of tests.
#[derive(Default)]
struct TupleAssignments {
    /// The function whose signature was visited last.
    function: String,
    /// For each finding, the name of its function.
    found: Vec<String>,
}

impl syn::visit::Visit<'_> for TupleAssignments {
    fn visit_item(&mut self, item: &syn::Item) {
        if !is_test_item(item) {
            syn::visit::visit_item(self, item);
        }
    }

    fn visit_signature(&mut self, signature: &syn::Signature) {
        self.function = signature.ident.to_string();
    }

    fn visit_local(&mut self, local: &syn::Local) {
        let pattern = match &local.pat {
            syn::Pat::Type(typed) => &*typed.pat,
            untyped => untyped,
        };
        if let Some(init) = &local.init
            && init.diverge.is_none()
            && matches!(pattern, syn::Pat::Tuple(_))
            && matches!(*init.expr, syn::Expr::Tuple(_))
        {
            self.found.push(self.function.clone());
        }

        syn::visit::visit_local(self, local);
    }

    fn visit_expr_assign(&mut self, assignment: &syn::ExprAssign) {
        if matches!(*assignment.left, syn::Expr::Tuple(_)) && matches!(*assignment.right, syn::Expr::Tuple(_)) {
            self.found.push(self.function.clone());
        }

        syn::visit::visit_expr_assign(self, assignment);
    }
}

fn tuple_assignments(file: &syn::File) -> Vec<String> {
    let mut visitor = TupleAssignments::default();
    syn::visit::visit_file(&mut visitor, file);
    visitor.found
}

/// With a tuple on both sides, the reader has to count to find the value of a name.
#[test]
fn no_statement_assigns_a_tuple_to_a_tuple() {
    let mut packed = Vec::new();
    for file in source_files() {
        for function in tuple_assignments(&file.parsed()) {
            packed.push(format!("{function} in {}", file.path.display()));
        }
    }
    assert_eq!(packed, Vec::<String>::new(), "write one statement for each name");
}

#[test]
fn tuple_assignments_are_found_with_their_function() {
    let code = "
        fn binds() { let (a, b) = (x, y); }
        fn typed() { let (a, b): (u8, u8) = (x, y); }
        fn assigns() { (a, b) = (x, y); }
        impl Type { fn nested() { let run = || { let (a, b) = (x, y); }; } }
        fn diverges() { let (Some(a), Some(b)) = (x, y) else { return }; }
        fn calls() { let (a, b) = pair(); (a, b) = pair(); }
        #[cfg(test)]
        mod tests { fn test() { let (a, b) = (x, y); } }
    ";
    let file = syn::parse_file(code).unwrap();
    assert_eq!(tuple_assignments(&file), ["binds", "typed", "assigns", "nested"]);
}

/// The planner's results, besides the types that end in `Plan`.
const DECISIONS: [&str; 10] = [
    "Action",
    "Disruption",
    "CaAction",
    "FinalizerAction",
    "LeafAction",
    "ObjectOutcome",
    "RemovalAction",
    "RestartOrder",
    "RotationAction",
    "SecretAction",
];

/// What only a decision needs.
const OF_DECISIONS: [&str; 9] = [
    "as_served",
    "Cause::of",
    "volume_reclaim",
    "&mut ClusterState",
    "&mut ObservedListeners",
    "LeafDecision",
    "RotationInput",
    "Renewal",
    ".may_need(",
];

/// The controller matches on actions, but only the planner creates them, and only its entry points are called.
#[test]
fn the_cluster_controller_and_the_dry_run_decide_nothing() {
    #[derive(Default)]
    struct Found(Vec<String>);
    impl Found {
        fn check(&mut self, path: &syn::Path) {
            let names: Vec<String> = path.segments.iter().map(|part| part.ident.to_string()).collect();
            if let [.., owner, name] = names.as_slice()
                && (DECISIONS.contains(&owner.as_str()) || ["plan", "decide", "simulate"].contains(&name.as_str()))
            {
                self.0.push(names.join("::"));
            }
            self.0.extend(names.into_iter().filter(|name| name.ends_with("Plan")));
        }
    }
    impl syn::visit::Visit<'_> for Found {
        fn visit_pat(&mut self, _: &syn::Pat) {}

        fn visit_expr_path(&mut self, expression: &syn::ExprPath) {
            self.check(&expression.path);
        }

        fn visit_expr_struct(&mut self, expression: &syn::ExprStruct) {
            self.check(&expression.path);
            syn::visit::visit_expr_struct(self, expression);
        }
    }
    let decisions = |folder: &str| {
        let mut found = Found::default();
        for file in source_files().iter().filter(|file| file.path.starts_with(folder)) {
            for item in file.parsed().items.iter().filter(|item| !is_test_item(item)) {
                syn::visit::visit_item(&mut found, item);
            }
        }
        found.0
    };
    assert!(decisions("crates/decisions/src/planner/cluster").contains(&"Disruption::RestartPods".to_owned()));
    for folder in ["src/controller/cluster", "src/controller/dry_run"] {
        assert_eq!(decisions(folder), Vec::<String>::new());
        let mut sources = sources();
        sources.retain(|source| source.path.starts_with(folder));
        assert!(!sources.is_empty(), "{folder} has no source files");
        assert_eq!(named(&sources, "controller", &OF_DECISIONS), Vec::<String>::new());
    }
    // The dry run only describes the forecast. It doesn't look for objects, or call the planner of one subject.
    let mut dry_run = sources();
    dry_run.retain(|source| source.path.starts_with("src/controller/dry_run"));
    let subjects = [
        "has_child",
        "watched.has",
        "watched.objects",
        "prune",
        "decommission",
        "listeners::files",
        "::acl",
    ];
    assert_eq!(named(&dry_run, "controller", &subjects), Vec::<String>::new());
    assert_eq!(
        named(&sources(), "planner", &["async ", ".await", "KafkaAdmin"]),
        Vec::<String>::new()
    );
}

/// The results of the planner of users, and what only its decisions create.
const DECISIONS_ABOUT_USERS: [&str; 20] = [
    "AccessChange",
    "ChangeBatch",
    "Corrections",
    "CredentialsAction",
    "DesiredSecret",
    "DueSecrets",
    "KafkaUserStatus",
    "LeafRequest",
    "Leftovers",
    "NextCredentials",
    "QuotaChange",
    "RevocationBatch",
    "Rotation",
    "ScramChange",
    "ScramDeletion",
    "SortedUsers",
    "StoredCredentials",
    "Undecided",
    "UserFindings",
    "UsersPlan",
];

/// The controller of users may take these apart, but not create them. Nor does it refuse a user, or call it ready.
#[test]
fn the_controller_of_users_creates_no_decision() {
    #[derive(Default)]
    struct Found(BTreeSet<String>);
    impl Found {
        fn check(&mut self, path: &syn::Path) {
            let names: Vec<String> = path.segments.iter().map(|part| part.ident.to_string()).collect();
            let text = names.join("::");
            let is_verdict = text.ends_with("ReadyState::refused") || text.ends_with("ReadyState::ready");
            if is_verdict || names.iter().any(|name| DECISIONS_ABOUT_USERS.contains(&name.as_str())) {
                self.0.insert(text);
            }
        }
    }
    impl syn::visit::Visit<'_> for Found {
        fn visit_pat(&mut self, _: &syn::Pat) {}

        fn visit_expr_path(&mut self, expression: &syn::ExprPath) {
            self.check(&expression.path);
        }

        fn visit_expr_struct(&mut self, expression: &syn::ExprStruct) {
            self.check(&expression.path);
            syn::visit::visit_expr_struct(self, expression);
        }
    }
    let decisions = |folder: &str| {
        let mut found = Found::default();
        for file in source_files().iter().filter(|file| file.path.starts_with(folder)) {
            for item in file.parsed().items.iter().filter(|item| !is_test_item(item)) {
                syn::visit::visit_item(&mut found, item);
            }
        }
        found.0
    };

    assert!(decisions("crates/decisions/src/planner/users").contains("CredentialsAction::Write"));
    assert_eq!(decisions("src/controller/users"), BTreeSet::new());
}

/// A call of a method needs no import, so methods in other files would hide cycles.
#[test]
fn the_methods_of_reconcilers_and_planners_are_in_the_file_of_their_type() {
    let mut spread = Vec::new();
    for file in source_files()
        .iter()
        .filter(|file| ["controller", "planner"].contains(&layer_of(&file.module)))
    {
        let mut defined = BTreeSet::new();
        let mut implemented = BTreeSet::new();
        for item in &file.parsed().items {
            match item {
                syn::Item::Struct(syn::ItemStruct { ident, .. }) | syn::Item::Enum(syn::ItemEnum { ident, .. }) => {
                    defined.insert(ident.to_string());
                }
                syn::Item::Impl(block) if block.trait_.is_none() => {
                    if let syn::Type::Path(of) = &*block.self_ty {
                        implemented.insert(of.path.segments.last().unwrap().ident.to_string());
                    }
                }
                _ => {}
            }
        }
        spread.extend(
            implemented
                .difference(&defined)
                .map(|name| format!("{name} in {}", file.path.display())),
        );
    }
    assert_eq!(spread, Vec::<String>::new());
}
