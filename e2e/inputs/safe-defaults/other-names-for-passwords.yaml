# Apply this, and read the connector with Kubernetes' role `view`. All values are made up.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaConnector
metadata: {name: trial-catalog}
spec:
  connect: trial
  class: org.apache.iceberg.connect.IcebergSinkConnector
  config:
    iceberg.catalog.credential: "client:made-up-1"
    iceberg.catalog.token: made-up-2
    gcs.credentials.json: '{"private_key": "made-up-3"}'
    keyfile: '{"private_key": "made-up-4"}'
    azblob.account.key: made-up-5
    azure.storage.connection.string: "AccountName=shop;AccountKey=made-up-6"
    connection.url: "jdbc:oracle:thin:shop/made-up-7@db:1521/shop"
    headers: "Authorization: Bearer made-up-8"
