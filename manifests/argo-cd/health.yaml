# Health checks for Argo CD (docs/operations/gitops.md). Merge them into Argo CD's own ConfigMap. They have no rules of
# their own: they read `Reconciling` and `Stalled` as Helm and Flux do.
data:
  resource.customizations.health.validatorswarm.io_ValidatorSwarm: &check |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do conditions[condition.type] = condition end
    local reconciling, stalled = conditions.Reconciling, conditions.Stalled

    if reconciling == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "No operator has seen this spec yet." }
    end
    if stalled ~= nil and stalled.status == "True" then return { status = "Degraded", message = stalled.message } end
    if reconciling.status ~= "False" then return { status = "Progressing", message = reconciling.message } end
    local rests = reconciling.reason == "Hibernating" or reconciling.reason == "Paused"
    return { status = rests and "Suspended" or "Healthy", message = reconciling.message }
  resource.customizations.health.validatorswarm.io_SwarmCheckpoint: *check
  resource.customizations.health.validatorswarm.io_SwarmExport: *check
  resource.customizations.health.validatorswarm.io_NettingAgent: *check
