//! Compares the public Rust paths of all modules with those of each release in `rust_paths/`: modules, items,
//! re-exports, fields, variants and methods. If one is gone, restore it with a re-export or an alias.
//!
//! It also compares the shapes of their types with those in `rust_shapes/`. A new field breaks a program's struct literal,
//! and a new variant its `match`, so put them into a private type beside the released one.
//!
//! The paths are read from the syntax, so the members of a type that a macro defines aren't listed.

use super::root;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use syn::{ImplItem, Item, TraitItem, UseTree, Visibility};

type Segments = Vec<String>;

/// What a name in a module stands for.
enum Target {
    Module,
    /// A type, function or constant that is defined here.
    Item,
    /// An import or a type alias, with its path as written.
    Reference(Segments),
}

struct Binding {
    name: String,
    is_public: bool,
    target: Target,
}

/// Public fields, variants or methods, and the path of their type as written.
struct Members {
    owner: Segments,
    names: Vec<String>,
}

#[derive(Default)]
struct Module {
    names: Vec<Binding>,
    members: Vec<Members>,
    /// Of its structs and enums, by name.
    shapes: BTreeMap<String, String>,
}

/// What other crates can use.
#[derive(Default)]
struct Exports {
    paths: BTreeSet<String>,
    /// By path of the type.
    shapes: BTreeMap<String, String>,
}

/// All modules of a crate, by their path.
#[derive(Default)]
struct Crate(BTreeMap<Segments, Module>);

/// The name of a glob import.
const GLOB: &str = "*";

fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

fn joined(path: &[String], name: &str) -> Segments {
    [path, &[name.to_owned()]].concat()
}

fn path_of(kind: &syn::Type) -> Segments {
    let syn::Type::Path(kind) = kind else {
        return Segments::new();
    };
    kind.path.segments.iter().map(|part| part.ident.to_string()).collect()
}

fn is_only_for_tests(module: &syn::ItemMod) -> bool {
    let mut lists = module
        .attrs
        .iter()
        .filter_map(|attribute| attribute.meta.require_list().ok());
    lists.any(|list| list.path.is_ident("cfg") && list.tokens.to_string() == "test")
}

fn items_of(file: &Path) -> Vec<Item> {
    syn::parse_file(&std::fs::read_to_string(file).unwrap()).unwrap().items
}

fn file_of(folder: &Path) -> PathBuf {
    let file = folder.with_extension("rs");
    if file.exists() { file } else { folder.join("mod.rs") }
}

impl Module {
    fn name(&mut self, name: &impl ToString, visibility: &Visibility, target: Target) {
        self.names.push(Binding {
            name: name.to_string(),
            is_public: is_public(visibility),
            target,
        });
    }

    fn define(&mut self, name: &syn::Ident, visibility: &Visibility, members: Vec<String>) {
        self.name(name, visibility, Target::Item);
        self.members.push(Members {
            owner: vec![name.to_string()],
            names: members,
        });
    }

    fn import(&mut self, tree: &UseTree, prefix: &[String], visibility: &Visibility) {
        let reference = |name: &syn::Ident| Target::Reference(joined(prefix, &name.to_string()));

        match tree {
            UseTree::Path(path) => self.import(&path.tree, &joined(prefix, &path.ident.to_string()), visibility),
            UseTree::Name(leaf) if leaf.ident == "self" => {
                self.name(prefix.last().unwrap(), visibility, Target::Reference(prefix.to_vec()));
            }
            UseTree::Name(leaf) => self.name(&leaf.ident, visibility, reference(&leaf.ident)),
            UseTree::Rename(leaf) => self.name(&leaf.rename, visibility, reference(&leaf.ident)),
            UseTree::Glob(_) => self.name(&GLOB, visibility, Target::Reference(prefix.to_vec())),
            UseTree::Group(group) => {
                for tree in &group.items {
                    self.import(tree, prefix, visibility);
                }
            }
        }
    }

    fn add(&mut self, item: &Item) {
        match item {
            Item::Use(item) => self.import(&item.tree, &[], &item.vis),
            Item::Mod(item) => self.name(&item.ident, &item.vis, Target::Module),
            Item::Fn(item) => self.name(&item.sig.ident, &item.vis, Target::Item),
            Item::Const(item) => self.name(&item.ident, &item.vis, Target::Item),
            Item::Static(item) => self.name(&item.ident, &item.vis, Target::Item),
            Item::Type(item) => self.name(&item.ident, &item.vis, Target::Reference(path_of(&item.ty))),
            Item::Struct(item) => {
                self.define(&item.ident, &item.vis, public_fields(item));
                self.shapes.insert(item.ident.to_string(), struct_shape(item));
            }
            Item::Enum(item) => {
                let variants = item.variants.iter().map(|variant| variant.ident.to_string());
                self.define(&item.ident, &item.vis, variants.collect());
                self.shapes.insert(item.ident.to_string(), enum_shape(item));
            }
            Item::Trait(item) => self.define(&item.ident, &item.vis, trait_members(item)),
            Item::Impl(item) => self.members.push(Members {
                owner: path_of(&item.self_ty),
                names: public_methods(item),
            }),
            _ => {}
        }
    }
}

fn public_fields(item: &syn::ItemStruct) -> Vec<String> {
    let fields = item.fields.iter().enumerate();
    fields
        .filter(|(_, field)| is_public(&field.vis))
        .map(|(index, field)| field.ident.as_ref().map_or(index.to_string(), ToString::to_string))
        .collect()
}

/// The public fields in alphabetical order. `..` stands for private ones, which already rule out a literal.
fn struct_shape(item: &syn::ItemStruct) -> String {
    let mut fields = public_fields(item);
    fields.sort();
    if fields.len() < item.fields.len() {
        fields.push("..".to_owned());
    }
    format!("struct {{{}}}", fields.join(", "))
}

/// The variants in alphabetical order, each with its fields.
fn enum_shape(item: &syn::ItemEnum) -> String {
    let name_of = |field: &syn::Field| field.ident.as_ref().map_or("_".to_owned(), ToString::to_string);
    let describe = |variant: &syn::Variant| {
        let mut fields: Vec<String> = variant.fields.iter().map(name_of).collect();
        fields.sort();
        if fields.is_empty() {
            return variant.ident.to_string();
        }
        format!("{}({})", variant.ident, fields.join(", "))
    };

    let mut variants: Vec<String> = item.variants.iter().map(describe).collect();
    variants.sort();
    format!("enum {{{}}}", variants.join(", "))
}

fn trait_members(item: &syn::ItemTrait) -> Vec<String> {
    let name = |member: &TraitItem| match member {
        TraitItem::Fn(member) => Some(member.sig.ident.to_string()),
        TraitItem::Const(member) => Some(member.ident.to_string()),
        TraitItem::Type(member) => Some(member.ident.to_string()),
        _ => None,
    };
    item.items.iter().filter_map(name).collect()
}

fn public_methods(item: &syn::ItemImpl) -> Vec<String> {
    let name = |member: &ImplItem| match member {
        ImplItem::Fn(member) if is_public(&member.vis) => Some(member.sig.ident.to_string()),
        ImplItem::Const(member) if is_public(&member.vis) => Some(member.ident.to_string()),
        _ => None,
    };
    item.items.iter().filter_map(name).collect()
}

impl Crate {
    fn read(source: &Path) -> Self {
        let mut all = Self::default();
        all.add(&[], &items_of(&source.join("lib.rs")), source);
        all
    }

    /// Adds a module and those inside it, whose files are in `folder`.
    fn add(&mut self, path: &[String], items: &[Item], folder: &Path) {
        let mut module = Module::default();

        for item in items {
            if let Item::Mod(inner) = item {
                if is_only_for_tests(inner) {
                    continue;
                }

                let name = inner.ident.to_string();
                let folder = folder.join(&name);
                match &inner.content {
                    Some((_, items)) => self.add(&joined(path, &name), items, &folder),
                    None => self.add(&joined(path, &name), &items_of(&file_of(&folder)), &folder),
                }
            }
            module.add(item);
        }

        self.0.insert(path.to_vec(), module);
    }

    /// The place that defines what `written` means inside `module`. `None` for items of other crates and of macros.
    fn resolve(&self, module: &[String], written: &[String]) -> Option<Segments> {
        let mut place = module.to_vec();

        for segment in written {
            match segment.as_str() {
                "crate" => place.clear(),
                "self" => {}
                "super" => drop(place.pop()),
                name => place = self.find(&place, name, written)?,
            }
        }
        (!written.is_empty()).then_some(place)
    }

    /// Looks up one segment of the path `written`.
    fn find(&self, module: &[String], name: &str, written: &[String]) -> Option<Segments> {
        let names = self.0.get(module)?.names.iter();

        names
            .filter(|known| known.name == name)
            .find_map(|known| match &known.target {
                // `use serde::{self}` and `pub use estimate::estimate` would otherwise refer to themselves.
                Target::Reference(path) if path == written || path.first() == Some(&known.name) => None,
                Target::Reference(path) => self.resolve(module, path),
                Target::Module | Target::Item => Some(joined(module, name)),
            })
    }

    /// The members of each type, by the place that defines it.
    fn members(&self) -> BTreeMap<Segments, Vec<String>> {
        let mut all: BTreeMap<Segments, Vec<String>> = BTreeMap::new();

        for (path, module) in &self.0 {
            for members in &module.members {
                if let Some(owner) = self.resolve(path, &members.owner) {
                    all.entry(owner).or_default().extend(members.names.iter().cloned());
                }
            }
        }
        all
    }

    fn shape_of(&self, place: &[String]) -> Option<&String> {
        let (name, module) = place.split_last()?;
        self.0.get(module)?.shapes.get(name)
    }

    fn exports(&self) -> Exports {
        let members = self.members();
        let mut exports = Exports::default();

        // Each entry has a module, and the beginning of the paths through which its items are reached.
        let mut pending = vec![(Segments::new(), String::new())];
        while let Some((module, prefix)) = pending.pop() {
            for known in self.0[&module].names.iter().filter(|known| known.is_public) {
                let place = match &known.target {
                    Target::Reference(written) => self.resolve(&module, written),
                    Target::Module | Target::Item => Some(joined(&module, &known.name)),
                };
                if known.name == GLOB {
                    pending.push((place.unwrap(), prefix.clone()));
                    continue;
                }

                let path = format!("{prefix}{}", known.name);
                if let Some(place) = place {
                    let names = members.get(&place).into_iter().flatten();
                    exports.paths.extend(names.map(|member| format!("{path}::{member}")));
                    if let Some(shape) = self.shape_of(&place) {
                        exports.shapes.insert(path.clone(), shape.clone());
                    }

                    // A function can have the name of a private module beside it.
                    if !matches!(known.target, Target::Item) && self.0.contains_key(&place) {
                        pending.push((place, format!("{path}::")));
                    }
                }
                exports.paths.insert(path);
            }
        }
        exports
    }
}

/// The names of the structs and enums that `api` exports.
pub fn types_of_api() -> Vec<String> {
    let shapes = Crate::read(&root().join("src")).exports().shapes;
    let paths = shapes.keys().filter(|path| path.starts_with("api::"));
    paths.map(|path| path.rsplit("::").next().unwrap().to_owned()).collect()
}

/// What each release has recorded in a folder. A new release records `current` first.
fn recorded<T: serde::Serialize + serde::de::DeserializeOwned>(folder: &str, current: &T) -> Vec<T> {
    let folder = root().join("src/tests/released").join(folder);
    if std::env::var_os("RECORD_INTERFACE").is_some() {
        super::record(&folder, &(serde_json::to_string_pretty(current).unwrap() + "\n"))
            .expect("each release needs a version of its own");
    }

    let files = std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path());
    files
        .map(|file| serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap())
        .collect()
}

#[test]
fn the_released_rust_paths_are_kept_and_only_api_gets_new_ones() {
    let paths = Crate::read(&root().join("src")).exports().paths;
    let released: BTreeSet<String> = recorded("rust_paths", &paths).into_iter().flatten().collect();
    assert!(
        released.contains("api::KafkaTopicSpec::cluster"),
        "no paths are recorded"
    );

    let gone: Vec<&String> = released.difference(&paths).collect();
    assert!(gone.is_empty(), "released, but no longer public: {gone:#?}");

    let new = paths.difference(&released);
    let internal: Vec<&String> = new.filter(|path| !path.starts_with("api::")).collect();
    assert!(internal.is_empty(), "make these pub(crate): {internal:#?}");
}

#[test]
fn the_released_types_keep_their_fields_and_variants() {
    let shapes = Crate::read(&root().join("src")).exports().shapes;
    let releases = recorded("rust_shapes", &shapes);
    assert!(!releases.is_empty(), "no shapes are recorded");

    for (path, released) in releases.iter().flatten() {
        assert_eq!(shapes.get(path), Some(released), "{path} has another shape");
    }
}

#[test]
fn a_shape_changes_with_whatever_breaks_a_literal_or_a_match() {
    let shape = |item: &str| {
        let source = tempfile::tempdir().unwrap();
        std::fs::write(source.path().join("lib.rs"), item).unwrap();
        Crate::read(source.path()).exports().shapes["T"].clone()
    };

    for (before, after, is_kept) in [
        (
            "pub struct T { pub a: u8 }",
            "pub struct T { pub a: u8, pub b: u8 }",
            false,
        ),
        ("pub struct T { pub a: u8 }", "pub struct T { pub a: u8, b: u8 }", false),
        ("pub struct T { a: u8 }", "pub struct T { a: u8, b: u8 }", true),
        ("pub enum T { A }", "pub enum T { A, B }", false),
        ("pub enum T { A(u8) }", "pub enum T { A(u8, u8) }", false),
        ("pub enum T { A { a: u8 } }", "pub enum T { A { a: u8, b: u8 } }", false),
        ("pub enum T { A, B }", "pub enum T { B, A }", true),
    ] {
        assert_eq!(shape(before) == shape(after), is_kept, "{after}");
    }
}

#[test]
fn paths_follow_exports_and_aliases_and_leave_out_what_is_private() {
    let source = tempfile::tempdir().unwrap();
    let library = "
        pub mod outer {
            mod inner {
                pub struct Size { pub bytes: u64, pub(crate) read_at: u64 }
                pub enum Unit { Bytes }
                pub fn hidden() {}
            }
            mod methods {
                use super::inner::Size;
                impl Size { pub fn new() {} fn private() {} }
            }
            pub use inner::{Size, Unit as Measure};
            pub type OldSize = Size;
            pub(crate) const LIMIT: u8 = 1;
        }
        #[cfg(test)]
        pub mod tests;
    ";
    std::fs::write(source.path().join("lib.rs"), library).unwrap();

    let paths = Crate::read(source.path()).exports().paths;

    let expected = [
        "outer",
        "outer::Measure",
        "outer::Measure::Bytes",
        "outer::OldSize",
        "outer::OldSize::bytes",
        "outer::OldSize::new",
        "outer::Size",
        "outer::Size::bytes",
        "outer::Size::new",
    ];
    assert_eq!(paths, expected.map(str::to_owned).into());
}
