# Health checks of swarms and checkpoints for Argo CD (docs/operations/gitops.md). Merge them into Argo CD's own ConfigMap.
data:
  resource.customizations.health.validatorswarm.io_ValidatorSwarm: |
    local status = obj.status
    if status == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not looked at this spec yet." }
    end
    local function is(type)
      for _, condition in ipairs(status.conditions or {}) do
        if condition.type == type then return condition end
      end
      return {}
    end
    local function health(word, type)
      return { status = word, message = is(type).message }
    end

    if is("Ready").reason == "Hibernating" then return health("Suspended", "Ready") end
    if is("RolloutHealthy").status == "False" then return health("Degraded", "RolloutHealthy") end
    if is("Ready").status == "True" then return health("Healthy", "Ready") end
    -- Payments do not settle. Before its first block a chain has lost nothing.
    local quorum = is("QuorumAvailable").reason
    if quorum == "QuorumLost" or quorum == "TooFewReports" or quorum == "ChainNotSeen" or quorum == "Expelled" then
      return health("Degraded", "QuorumAvailable")
    end
    if is("Reconciling").status == "True" then return health("Progressing", "Reconciling") end
    return health("Degraded", "Ready")
  resource.customizations.health.validatorswarm.io_SwarmCheckpoint: |
    local status = obj.status
    if status == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "No run has begun." }
    end
    local health = { status = "Healthy" }
    for _, condition in ipairs(status.conditions or {}) do
      health.message = condition.message
      if condition.status == "False" then
        health.status = "Degraded"
        return health
      end
      if condition.status == "Unknown" and condition.reason ~= "NotRequested" then
        health.status = "Progressing"
        return health
      end
    end
    return health
