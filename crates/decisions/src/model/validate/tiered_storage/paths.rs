//! The fields that findings about tiered storage name.

pub(super) const PATH: &str = "spec.tieredStorage";
const LONGEST_KEY: usize = 200;

pub(super) fn setting_path(key: &str) -> String {
    format!("{PATH}.config[{key:.LONGEST_KEY$}]")
}
