# Health checks for routes, policies and MeshConfigs: a merge patch for Argo CD's ConfigMap argocd-cm.
# See docs/guides/gitops.md.
data:
  resource.customizations.health.gateway.networking.k8s.io_HTTPRoute: &health |
    -- The status of each condition on a healthy object. Other conditions are warnings.
    local healthy = {
      Accepted = "True", ResolvedRefs = "True", PartiallyInvalid = "False", Applied = "True", Protected = "True",
      Programmed = "True", ["config.aether.io/Programmed"] = "True",
    }
    local transient = {Pending = true, Progressing = true}
    local unobserved = "Waiting for the status of this generation"

    local status = obj.status or {}
    local observed, waiting = false, nil
    for _, entry in ipairs(status.parents or status.ancestors or {status}) do
      for _, c in ipairs(entry.conditions or {}) do
        if c.observedGeneration ~= nil and c.observedGeneration ~= obj.metadata.generation then
          -- An uninstalled controller leaves its entries behind, so wait only for Aether.
          if entry.controllerName == "config.aether.io/gateway-controller" then
            waiting = unobserved
          end
        elseif healthy[c.type] ~= nil then
          observed = true
          if c.status ~= healthy[c.type] then
            local message = c.type .. ": " .. (c.message or "")
            if c.status ~= "Unknown" and not transient[c.reason] then
              return {status = "Degraded", message = message}
            end
            waiting = message
          end
        end
      end
    end
    if waiting ~= nil or not observed then
      return {status = "Progressing", message = waiting or unobserved}
    end
    return {status = "Healthy"}
  resource.customizations.health.gateway.networking.k8s.io_GRPCRoute: *health
  resource.customizations.health.gateway.networking.k8s.io_TLSRoute: *health
  resource.customizations.health.gateway.networking.k8s.io_TCPRoute: *health
  resource.customizations.health.gateway.networking.k8s.io_UDPRoute: *health
  resource.customizations.health.gateway.networking.k8s.io_BackendTLSPolicy: *health
  resource.customizations.health.config.aether.io_TrafficPolicy: *health
  resource.customizations.health.config.aether.io_AuthPolicy: *health
  resource.customizations.health.config.aether.io_InspectionPolicy: *health
  resource.customizations.health.config.aether.io_AccessPolicy: *health
  resource.customizations.health.config.aether.io_EgressPolicy: *health
  resource.customizations.health.config.aether.io_MeshConfig: *health
