# Teaches Argo CD the health of a KurveCluster. It is a patch for the ConfigMap argocd-cm; see docs/start/argocd.md.
data:
  resource.customizations.health.kurve.io_KurveCluster: |
    local healthOfPhase = {
      Creating = "Progressing",
      Ready = "Healthy",
      Updating = "Progressing",
      Degraded = "Degraded",
      Unavailable = "Degraded",
      Deleting = "Progressing",
    }
    -- These never pass without the user, also while the cluster is created or updated.
    local needsUser = {Refused = true, SecretLost = true, EarlierClusterFound = true, MetastoreLost = true, EtcdVolumeNotDurable = true}

    local status = obj.status or {}
    local specIsSeen = false
    for _, condition in ipairs(status.conditions or {}) do
      if condition.observedGeneration == obj.metadata.generation then
        if (condition.type == "Ready" or condition.type == "UpToDate" or condition.type == "PodsReady") and needsUser[condition.reason] then
          return {status = "Degraded", message = condition.message}
        end
        specIsSeen = specIsSeen or condition.type == "UpToDate"
      end
    end

    if status.phase == nil or (status.phase == "Ready" and not specIsSeen) then
      return {status = "Progressing", message = "waiting for the operator to apply the spec"}
    end
    return {status = healthOfPhase[status.phase] or "Unknown", message = status.message}
