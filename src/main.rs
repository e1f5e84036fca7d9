//! The only binary: the operator, the command line tools, and the programs that run inside the Kafka pods.
#![forbid(unsafe_code)]

fn main() -> std::process::ExitCode {
    productionkafka::main()
}
