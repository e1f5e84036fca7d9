nameReference:
- group: productionkafka.dev
  kind: ProductionKafka
  fieldSpecs:
  - {group: productionkafka.dev, kind: KafkaBackup, path: spec/cluster}
  - {group: productionkafka.dev, kind: KafkaConnect, path: spec/cluster}
  - {group: productionkafka.dev, kind: KafkaMirror, path: spec/cluster}
  - {group: productionkafka.dev, kind: KafkaRestore, path: spec/cluster}
  - {group: productionkafka.dev, kind: KafkaTopic, path: spec/cluster}
  - {group: productionkafka.dev, kind: KafkaUser, path: spec/cluster}
- group: productionkafka.dev
  kind: KafkaConnect
  fieldSpecs:
  - {group: productionkafka.dev, kind: KafkaConnector, path: spec/connect}
- kind: Secret
  fieldSpecs:
  - {group: productionkafka.dev, kind: KafkaBackup, path: spec/storage/secretName}
  - {group: productionkafka.dev, kind: KafkaMirror, path: spec/source/authentication/secretName}
  - {group: productionkafka.dev, kind: KafkaRestore, path: spec/storage/secretName}
  - {group: productionkafka.dev, kind: KafkaUser, path: spec/authentication/passwordFrom/secretName}
- group: productionkafka.dev
  kind: KafkaUser
  fieldSpecs:
  - {kind: Secret, path: metadata/annotations/productionkafka.dev\/password-of}
- group: productionkafka.dev
  kind: KafkaMirror
  fieldSpecs:
  - {kind: Secret, path: metadata/annotations/productionkafka.dev\/credentials-of}
