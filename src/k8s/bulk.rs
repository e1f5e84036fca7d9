//! Sends requests for many users or topics at the same time.

use futures::{StreamExt, stream};

/// Limits of the requests that run at the same time. Each takes a connection of its own, which costs a TLS handshake
/// and about 35 KB. So a few requests share a few connections.
const MIN_CONCURRENCY: usize = 4;
const MAX_CONCURRENCY: usize = 16;
/// Requests for one connection, between those limits.
const REQUESTS_PER_CONNECTION: usize = 8;

/// Runs all requests, and returns their results in the same order.
pub async fn send<T>(requests: Vec<impl Future<Output = T>>) -> Vec<T> {
    let concurrency = requests
        .len()
        .div_ceil(REQUESTS_PER_CONNECTION)
        .clamp(MIN_CONCURRENCY, MAX_CONCURRENCY);
    stream::iter(requests).buffered(concurrency).collect().await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[tokio::test]
    async fn more_requests_get_more_connections_up_to_a_limit() {
        for (count, expected) in [(3, 3), (20, MIN_CONCURRENCY), (50, 7), (1_000, MAX_CONCURRENCY)] {
            let running = &Cell::new(0);
            let most = &Cell::new(0);
            let request = |number| async move {
                running.set(running.get() + 1);
                most.set(most.get().max(running.get()));
                tokio::task::yield_now().await;
                running.set(running.get() - 1);
                number
            };

            let results = send((0..count).map(request).collect()).await;
            assert_eq!(results, (0..count).collect::<Vec<_>>());
            assert_eq!(most.get(), expected, "{count} requests");
        }
    }
}
