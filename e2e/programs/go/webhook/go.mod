module productionkafka.dev/e2e/webhook

go 1.27.0
