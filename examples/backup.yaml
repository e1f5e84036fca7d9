# Saves all topics and groups of the cluster of dev.yaml to S3. docs/backup.md says how to create the Secret.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaBackup
metadata:
  name: all
  namespace: kafka
spec:
  cluster: dev
  storage:
    url: s3://backups/dev
    region: us-east-1
    secretName: bucket
  interval: 5m
  retention: 30d
