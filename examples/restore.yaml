# Shows what a restore of all topics from the backup of backup.yaml would do. Set dryRun to false to start it.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaRestore
metadata:
  name: all
  namespace: kafka
spec:
  cluster: dev
  storage:
    url: s3://backups/dev
    region: us-east-1
    secretName: bucket
  topics: [{name: "*"}]
  dryRun: true
