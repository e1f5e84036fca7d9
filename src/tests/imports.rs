//! Finds which source file imports which, from its `use` items and the paths in its code. Each path is followed to the
//! file that defines the item, also in another of the operator's crates. Tests are ignored.

use super::sources::{Module, SourceFile, is_only_for_tests};
use std::collections::{BTreeMap, BTreeSet};
use syn::visit::{self, Visit};

/// The modules that each file imports.
pub type Imports = BTreeMap<Module, BTreeSet<Module>>;

#[derive(Default)]
struct File {
    module: Module,
    /// Paths in the code, with a separate one for each item of a `use`.
    named: Vec<Vec<String>>,
    /// Public `use` items: their name, and the path that it stands for.
    reexports: BTreeMap<String, Vec<String>>,
}

/// True if the item is only compiled for tests.
pub fn is_test_item(item: &syn::Item) -> bool {
    match item {
        syn::Item::Fn(item) => is_only_for_tests(&item.attrs),
        syn::Item::Impl(item) => is_only_for_tests(&item.attrs),
        syn::Item::Mod(item) => is_only_for_tests(&item.attrs),
        syn::Item::Use(item) => is_only_for_tests(&item.attrs),
        _ => false,
    }
}

fn leaves(tree: &syn::UseTree, before: &[String], found: &mut Vec<(String, Vec<String>)>) {
    let with = |name: &syn::Ident| [before, &[name.to_string()]].concat();
    match tree {
        syn::UseTree::Path(path) => leaves(&path.tree, &with(&path.ident), found),
        syn::UseTree::Group(group) => group.items.iter().for_each(|item| leaves(item, before, found)),
        syn::UseTree::Name(name) if name.ident == "self" => {
            found.push((before.last().cloned().unwrap_or_default(), before.to_vec()));
        }
        syn::UseTree::Name(name) => found.push((name.ident.to_string(), with(&name.ident))),
        syn::UseTree::Rename(rename) => found.push((rename.rename.to_string(), with(&rename.ident))),
        syn::UseTree::Glob(_) => found.push(("*".to_owned(), before.to_vec())),
    }
}

impl<'ast> Visit<'ast> for File {
    fn visit_item(&mut self, item: &'ast syn::Item) {
        if !is_test_item(item) {
            visit::visit_item(self, item);
        }
    }

    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        let mut found = Vec::new();
        leaves(&item.tree, &[], &mut found);

        for (name, path) in found {
            if !matches!(item.vis, syn::Visibility::Inherited) {
                self.reexports.insert(name, path.clone());
            }
            self.named.push(path);
        }
    }

    /// The path in `pub(super)` isn't an import.
    fn visit_visibility(&mut self, _visibility: &'ast syn::Visibility) {}

    fn visit_path(&mut self, path: &'ast syn::Path) {
        self.named
            .push(path.segments.iter().map(|segment| segment.ident.to_string()).collect());
        visit::visit_path(self, path);
    }

    /// The parser doesn't parse the arguments of macros, so this searches their text for paths.
    fn visit_macro(&mut self, item: &'ast syn::Macro) {
        let text = item.tokens.to_string().replace(" :: ", "::");
        let words = text.split(|letter: char| !(letter.is_alphanumeric() || "_:".contains(letter)));
        let paths = words.filter(|word| word.contains("::"));
        self.named
            .extend(paths.map(|path| path.split("::").map(str::to_owned).collect()));
    }
}

/// The path from the name of the crate on, if it is written with `crate`, `self` or `super`.
fn anchored(path: &[String], module: &[String]) -> Option<Vec<String>> {
    let above = path.iter().take_while(|word| *word == "super").count();
    let (first, rest) = path.split_first()?;

    match first.as_str() {
        "crate" => Some([&module[..1], rest].concat()),
        "self" => Some([module, rest].concat()),
        "super" => Some([module.get(..module.len().checked_sub(above)?)?, path.get(above..)?].concat()),
        _ => None,
    }
}

struct Files(BTreeMap<Module, File>);

impl Files {
    /// The path from the name of its crate on. `None` if the item is in a library of others or in the file itself.
    fn absolute(&self, path: &[String], module: &Module) -> Option<Vec<String>> {
        let (first, rest) = path.split_first()?;

        match first.as_str() {
            "crate" | "self" | "super" => anchored(path, module),
            name if name.starts_with("productionkafka_") => Some(path.to_vec()),
            // One word alone is a variable or an item of the file.
            _ if rest.is_empty() => None,
            _ => self
                .0
                .contains_key(&[module.as_slice(), std::slice::from_ref(first)].concat())
                .then(|| [module, path].concat()),
        }
    }

    /// The file that defines the item at the path, even if others re-export it.
    fn file_of(&self, path: &[String], seen: &mut Vec<Vec<String>>) -> Option<Module> {
        let known = (0..=path.len())
            .rev()
            .find(|length| self.0.contains_key(&path[..*length]))?;
        let file = &self.0[&path[..known]];

        let elsewhere = path.get(known).and_then(|name| file.reexports.get(name));
        let Some(elsewhere) = elsewhere else {
            return Some(file.module.clone());
        };
        // Re-exports that lead back to this path would be followed for ever.
        if seen.contains(&path.to_vec()) {
            return Some(file.module.clone());
        }

        seen.push(path.to_vec());
        match self.absolute(elsewhere, &file.module) {
            Some(target) => self.file_of(&[&target, &path[known + 1..]].concat(), seen),
            None => Some(file.module.clone()),
        }
    }
}

/// The imports between these files.
pub fn imports(sources: &[SourceFile]) -> Imports {
    let mut files = BTreeMap::new();
    for source in sources {
        let mut file = File {
            module: source.module.clone(),
            ..File::default()
        };
        file.visit_file(&source.parsed());
        files.insert(source.module.clone(), file);
    }

    let all = Files(files);
    let imports_of = |file: &File| -> BTreeSet<Module> {
        let paths = file.named.iter().filter_map(|path| all.absolute(path, &file.module));
        let targets = paths.filter_map(|path| all.file_of(&path, &mut Vec::new()));
        targets.filter(|target| *target != file.module).collect()
    };
    all.0
        .values()
        .map(|file| (file.module.clone(), imports_of(file)))
        .collect()
}

/// Files in an import cycle, or on a path from one cycle to another.
pub fn circles(imports: &Imports) -> Vec<String> {
    let mut left = imports.clone();
    loop {
        let used: BTreeSet<Module> = left.values().flatten().cloned().collect();
        let before = left.len();
        left.retain(|module, imported| !imported.is_empty() && used.contains(module));

        let names: BTreeSet<Module> = left.keys().cloned().collect();
        for imported in left.values_mut() {
            imported.retain(|module| names.contains(module));
        }

        if left.len() == before {
            return left.keys().map(|module| module.join("::")).collect();
        }
    }
}
