//! Says at intervals which steps are still running, so that a long build or test doesn't look like a hang.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_secs(40);

/// In the order of their start.
static STEPS: Mutex<Vec<Weak<Step>>> = Mutex::new(Vec::new());

/// A piece of work that is reported until it is dropped.
pub struct Step {
    name: String,
    started: Instant,
    thread: ThreadId,
}

#[must_use = "the step ends when it is dropped"]
pub fn step(name: impl Into<String>) -> Arc<Step> {
    let step = Arc::new(Step {
        name: name.into(),
        started: Instant::now(),
        thread: thread::current().id(),
    });

    let mut steps = steps();
    steps.retain(|step| step.strong_count() > 0);
    steps.push(Arc::downgrade(&step));
    step
}

/// Like [`step`], and prints the name at once.
#[must_use = "the step ends when it is dropped"]
pub fn announce(name: &str) -> Arc<Step> {
    eprintln!("{name}");
    step(name)
}

/// Reports until the program ends. It uses standard error, because scripts read the output of benchmarks.
pub fn report_in_background() {
    thread::spawn(|| {
        loop {
            thread::sleep(INTERVAL);
            for step in innermost_steps() {
                eprintln!(
                    "  ...     {} ({} s so far)",
                    step.name,
                    step.started.elapsed().as_secs()
                );
            }
        }
    });
}

fn steps() -> MutexGuard<'static, Vec<Weak<Step>>> {
    STEPS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The step that each thread has begun last and not yet ended.
fn innermost_steps() -> Vec<Arc<Step>> {
    let mut innermost: Vec<Arc<Step>> = Vec::new();
    for step in steps().iter().filter_map(Weak::upgrade) {
        innermost.retain(|outer| outer.thread != step.thread);
        innermost.push(step);
    }
    innermost
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reported() -> Vec<String> {
        innermost_steps()
            .iter()
            .filter(|step| step.thread == thread::current().id())
            .map(|step| step.name.clone())
            .collect()
    }

    #[test]
    fn the_innermost_step_is_reported_until_it_ends() {
        let suite = step("suite");
        let test = step("test");
        assert_eq!(reported(), ["test"]);

        drop(test);
        assert_eq!(reported(), ["suite"]);

        drop(suite);
        assert_eq!(reported(), [] as [String; 0]);
    }
}
