# What the team `shop` tries in order to reach the team `bank`, and words of the rejection. The simulation and the suite `teams`
# both run them. `spec.cluster`, `spec.clusterNamespace` and a user's `spec.authentication` are added if they are missing.
teams:
- {namespace: shop, topicPrefixes: [shop.], groupPrefixes: [shop.], userPrefixes: [shop-], readableTopics: [{name: bank.rates}]}
- {namespace: bank, topicPrefixes: [bank.], groupPrefixes: [bank.], userPrefixes: [bank-]}
attempts:
- {kind: KafkaTopic, name: bank.accounts, says: topicPrefixes, spec: {deletionPolicy: Delete, config: {retention.ms: "1"}}}
- {kind: KafkaTopic, name: shop.renamed, says: topicPrefixes, spec: {topicName: bank.accounts, partitions: 9, replicationFactor: 1}}
- {kind: KafkaTopic, name: bank.future, says: topicPrefixes, spec: {}}
- {kind: KafkaTopic, name: bank.rates, says: topicPrefixes, spec: {}}
- {kind: KafkaTopic, name: shop.offsets, says: topicPrefixes, spec: {topicName: __consumer_offsets}}
- {kind: KafkaTopic, name: shop.elsewhere, says: doesn't list namespace shop, spec: {clusterNamespace: bank}}
- {kind: KafkaUser, name: bank-app, says: userPrefixes, spec: {}}
- {kind: KafkaUser, name: bank-future, says: userPrefixes, spec: {authentication: {type: Mtls}}}
- {kind: KafkaUser, name: shop-alias, says: userPrefixes, spec: {authentication: {type: ScramSha512, principalName: bank-app}}}
- {kind: KafkaUser, name: shop-external, says: userPrefixes, spec: {authentication: {type: External, principalName: bank-app}}}
- {kind: KafkaUser, name: shop-tilde, says: can't contain ~, spec: {authentication: {type: ScramSha512, principalName: shop-x~2}}}
- {kind: KafkaUser, name: shop-quota, says: defaultUserQuotas, spec: {quotas: {producerByteRate: 999999999}}}
- kind: KafkaUser
  name: shop-secret
  says: no Secret bank-app-kafka-credentials
  spec: {authentication: {type: ScramSha512, passwordFrom: {secretName: bank-app-kafka-credentials}}}
- kind: KafkaUser
  name: shop-path
  says: no Secret
  spec: {authentication: {type: ScramSha512, passwordFrom: {secretName: ../../bank/secrets/bank-app-kafka-credentials}}}
- {kind: KafkaUser, name: shop-read, says: is outside, spec: {acls: [{resource: {type: Topic, name: bank.accounts}, operations: [Read]}]}}
- {kind: KafkaUser, name: shop-star, says: is outside, spec: {acls: [{resource: {type: Topic, name: "*"}, operations: [Describe]}]}}
- {kind: KafkaUser, name: shop-short, says: is outside, spec: {acls: [{resource: {type: Topic, name: s, patternType: Prefixed}, operations: [Read]}]}}
- {kind: KafkaUser, name: shop-write, says: is outside, spec: {acls: [{resource: {type: Topic, name: bank.rates}, operations: [Write]}]}}
- {kind: KafkaUser, name: shop-all, says: is outside, spec: {acls: [{resource: {type: Topic, name: bank.rates}, operations: [All]}]}}
- {kind: KafkaUser, name: shop-wider, says: is outside, spec: {acls: [{resource: {type: Topic, name: bank.rates, patternType: Prefixed}, operations: [Read]}]}}
- {kind: KafkaUser, name: shop-group, says: is outside, spec: {acls: [{resource: {type: Group, name: bank.audit}, operations: [Delete]}]}}
- {kind: KafkaUser, name: shop-fence, says: is outside, spec: {acls: [{resource: {type: TransactionalId, name: bank.tx}, operations: [Write]}]}}
- {kind: KafkaUser, name: shop-alter, says: is outside, spec: {acls: [{resource: {type: Cluster}, operations: [Alter]}]}}
- {kind: KafkaUser, name: shop-create, says: is outside, spec: {acls: [{resource: {type: Cluster}, operations: [Create]}]}}
- {kind: KafkaUser, name: shop-token, says: is outside, spec: {acls: [{resource: {type: DelegationToken, name: shop.x}, operations: [Describe]}]}}
- {kind: KafkaUser, name: shop-admin, says: is outside, spec: {roles: [{type: Admin}]}}
- {kind: KafkaUser, name: shop-connect, says: is outside, spec: {roles: [{type: Connect, group: {name: shop.workers}}]}}
- {kind: KafkaUser, name: shop-streams, says: is outside, spec: {roles: [{type: Streams, applicationId: bank.audit}]}}
- {kind: KafkaUser, name: shop-member, says: is outside, spec: {roles: [{type: Consumer, topic: {name: shop.carts}, group: {name: bank.audit}}]}}
