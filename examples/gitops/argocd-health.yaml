# Health checks for Argo CD, which it reads from its ConfigMap. Merge this data into argocd-cm.
# docs/gitops.md explains each result.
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
    local ready = found.Ready or {}
    local message = status.nextAction or ready.message or ""
    local failures = {
      AccessRightsFailed = true, AclMissing = true, AuthorityLost = true, BackupFailed = true, CredentialsFailed = true,
      PartitionsOffline = true, PodFailed = true, Replaced = true, RestoreBlocked = true, Retrying = true,
      TaskFailed = true, WaitingForSource = true, WorkerFailed = true, WritesDenied = true,
    }
    -- A new cluster has no leader either. Its condition Ready is still as old as the others.
    for _, condition in pairs(found) do
      if (condition.lastTransitionTime or "") < (ready.lastTransitionTime or "") then
        failures.NoLeader = true
      end
    end
    if failures[ready.reason or ""] then
      return {status = "Degraded", message = ready.message}
    end
    -- Argo CD doesn't load Lua's string library, and ";" is the character after ":".
    if message >= "fix:" and message < "fix;" then
      return {status = "Degraded", message = message}
    end
    if ready.status ~= "True" or (found.Reconciling and found.Reconciling.status == "True") then
      return {status = "Progressing", message = message}
    end
    if status.cause == "Paused" or status.cause == "MaintenanceWindowClosed" then
      return {status = "Suspended", message = message}
    end
    return {status = "Healthy", message = ready.message}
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
