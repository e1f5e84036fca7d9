# Save the password of this team's user. Hibernate, delete the namespace, and remove the team. Wake the cluster, and read with that
# password.
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: trial-bank-reports, namespace: trial-bank}
spec:
  cluster: orders
  clusterNamespace: kafka
  authentication: {type: ScramSha512}
  roles: [{type: Consumer, topic: {name: trial-bank-accounts}, group: {name: trial-bank-reports}}]
