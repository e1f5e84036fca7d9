//! Values that must never be printed, such as private keys and passwords.

use std::fmt;
use std::ops::Deref;

/// Secret bytes.
pub type Secret = Redacted<Vec<u8>>;
/// PEM text that contains a private key.
pub type SecretPem = Redacted<String>;

/// `Debug` prints a placeholder and there is no `Display`, so that the value can't be logged by accident.
#[derive(Clone, PartialEq, Eq)]
pub struct Redacted<T>(T);

impl<T: Deref> Redacted<T> {
    pub fn new(value: impl Into<T>) -> Self {
        Self(value.into())
    }

    /// The value, for code that can't work without it.
    pub fn expose(&self) -> &T::Target {
        &self.0
    }
}

impl<T> fmt::Debug for Redacted<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::Secret;

    #[test]
    fn debug_hides_the_value() {
        assert_eq!(format!("{:?}", Secret::new("hunter2")), "Secret(…)");
    }
}
