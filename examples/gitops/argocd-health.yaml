# Health checks for Argo CD, which it reads from its ConfigMap. Merge this data into argocd-cm. A resource is healthy if
# its Ready condition is True for the current generation, and degraded if it is Stalled, which means that you must
# change it, or if a task, pod, backup or restore has failed.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
data:
  resource.customizations.health.productionkafka.dev_ProductionKafka: &health |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "not seen by the operator yet"}
    end
    local found = {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end
    if found.Stalled and found.Stalled.status == "True" then
      return {status = "Degraded", message = found.Stalled.message}
    end
    local failures = {TaskFailed = true, WorkerFailed = true, PodFailed = true, BackupFailed = true, RestoreBlocked = true}
    if found.Ready and failures[found.Ready.reason] then
      return {status = "Degraded", message = found.Ready.message}
    end
    if found.Ready and found.Ready.status == "True" then
      return {status = "Healthy", message = found.Ready.message}
    end
    return {status = "Progressing", message = status.nextAction or (found.Ready and found.Ready.message) or ""}
  resource.customizations.health.productionkafka.dev_KafkaBackup: *health
  resource.customizations.health.productionkafka.dev_KafkaConnect: *health
  resource.customizations.health.productionkafka.dev_KafkaConnector: *health
  resource.customizations.health.productionkafka.dev_KafkaMirror: *health
  resource.customizations.health.productionkafka.dev_KafkaRestore: *health
  resource.customizations.health.productionkafka.dev_KafkaTopic: *health
  resource.customizations.health.productionkafka.dev_KafkaUser: *health
  # Without this check, Argo CD considers every Application healthy and doesn't wait for those of an earlier sync wave.
  resource.customizations.health.argoproj.io_Application: |
    local health = (obj.status or {}).health or {}
    return {status = health.status or "Progressing", message = health.message or ""}
