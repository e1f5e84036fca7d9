//! What the tests in this folder share.

/// Prints a line of details below the test that it belongs to.
pub fn evidence(line: impl AsRef<str>) {
    println!("          {}", line.as_ref());
}
