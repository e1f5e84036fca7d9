# values.schema.json checks all values. If a name is misspelt, Helm stops with an error that contains it.

image:
  repository: localhost/productionkafka/operator
  # Empty: the chart's appVersion.
  tag: ""
  # If set ("sha256:…"), the image is selected by this digest instead of the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Kernel parameters. Limits such as vm.max_map_count are only raised, never lowered. The others are set to exactly this
# value.
sysctls:
  # Kafka needs two memory maps for each log segment of a broker.
  vm.max_map_count: 262144
  # Avoid swapping: Kafka is slow if its heap is swapped out.
  vm.swappiness: 1
  # Start to write dirty pages to disk early, in the background, and block writing processes late.
  vm.dirty_background_ratio: 5
  vm.dirty_ratio: 60

# Kubernetes nodes on which the DaemonSet runs. Empty: all nodes without taints.
nodeSelector: {}
tolerations: []
