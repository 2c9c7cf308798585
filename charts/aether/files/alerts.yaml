# Prometheus alerts. templates/monitoring.yaml replaces the ${…} placeholders. The PodMonitors add the
# labels job and release_namespace. docs/reference/alerts.md describes the alerts.
- alert: AetherControllerDown
  expr: absent(up{${RELEASE}, job="aether-controller"} == 1)
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: No Aether controller is running or can be scraped. Proxies get no route or endpoint updates, and new proxies cannot start.
    first_step: kubectl --namespace ${NAMESPACE} describe pods --selector app.kubernetes.io/component=controller
# The value is a Unix time. Agents of 0.4.0 and earlier have only the second metric, which is +Inf without certificates.
- alert: AetherMeshCertificatesNotRenewed
  expr: |
    min(
      aether_xds_mesh_certificate_expiry_timestamp_seconds{${RELEASE}}
      or aether_agent_svid_earliest_expiry_timestamp_seconds{${RELEASE}, job="aether-agent"} < +Inf
    )
    unless on () (up{${RELEASE}, job="aether-controller"} == 1)
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: No Aether controller renews the mesh's certificates. New mesh connections fail from {{ $value | humanizeTimestamp }}.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
# A pod that is deleted or unscheduled has no series at all. Proxies of 0.3.0 and earlier lack aether_proxy_serving.
- alert: AetherNoProxyServing
  expr: |
    absent(
      up{${RELEASE}, job="aether-shared-proxy"} == 1
      unless on (pod) aether_proxy_serving{${RELEASE}, job="aether-shared-proxy"} == 0
    )
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: No shared Aether proxy is ready, or none can be scraped. Without one, all shared Gateways and their Ingresses are down.
    first_step: kubectl --namespace ${NAMESPACE} describe deployments,pods --selector app.kubernetes.io/component=shared-proxy
- alert: AetherDedicatedGatewayDown
  expr: max by (gateway_namespace, gateway) (aether_dedicated_gateway_ready{${RELEASE}, job="aether-controller"}) == 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: Gateway {{ $labels.gateway_namespace }}/{{ $labels.gateway }} has no ready dedicated proxy.
    first_step: kubectl --namespace {{ $labels.gateway_namespace }} describe deployments,pods --selector app.kubernetes.io/component=dedicated-proxy
- alert: AetherRegistrarDown
  expr: absent(up{${RELEASE}, job="aether-registrar"} == 1)
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: No Aether registrar is running or can be scraped. Without one, the mesh gets no endpoint updates.
    first_step: kubectl --namespace ${NAMESPACE} describe deployments,pods --selector app.kubernetes.io/component=registrar
- alert: AetherAgentsDown
  expr: absent(up{${RELEASE}, job="aether-agent"} == 1)
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: No Aether agent is running or can be scraped. Without agents, mesh traffic fails.
    first_step: kubectl --namespace ${NAMESPACE} describe daemonset aether-agent
- alert: AetherNodeWithoutAgent
  expr: max by (pod_node) (aether_mesh_pods_without_agent{${RELEASE}, job="aether-controller"}) > 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: Node {{ $labels.pod_node }} runs pods of the mesh, but no Aether agent. Their connections fail or are not protected.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
- alert: AetherPodDown
  expr: max by (job, namespace, pod, node) (up{${RELEASE}, job=~"aether-(controller|shared-proxy|dedicated-proxy|agent|registrar)"}) == 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: Aether pod {{ $labels.namespace }}/{{ $labels.pod }} is down or cannot be scraped.
    first_step: kubectl --namespace {{ $labels.namespace }} describe pod {{ $labels.pod }}
- alert: AetherNoLeader
  expr: max(aether_leader{${RELEASE}, job="aether-controller"}) == 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: No Aether controller is the leader. Statuses, Gateway Services and the trust bundle are not updated.
    first_step: aetherctl status --release-namespace ${NAMESPACE}; kubectl --namespace ${NAMESPACE} get lease aether-controller
- alert: AetherReplicaUnreachable
  expr: max(coxswain_discovery_replicas{${RELEASE}, job="aether-controller", state="unreachable"}) > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: An Aether controller replica does not report to the others. Statuses omit its proxies, and a CA rotation waits for it.
    first_step: kubectl --namespace ${NAMESPACE} get pods,networkpolicies
- alert: AetherWatchFailing
  expr: |
    max by (pod) (
      aether_source_synced{${RELEASE}, job="aether-controller"} == 0
      or aether_source_faults{${RELEASE}, job="aether-controller"} > 0
      or aether_registrar_failing_watches{${RELEASE}, job="aether-registrar"} > 0
    )
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: Pod {{ $labels.pod }} cannot watch some resources, so routes or endpoints may be out of date.
    first_step: kubectl --namespace ${NAMESPACE} logs {{ $labels.pod }}
- alert: AetherProxyDisconnected
  expr: max by (namespace, pod) (coxswain_discovery_client_state{${RELEASE}, job=~"aether-(shared|dedicated)-proxy", state="Ready"}) == 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: Proxy {{ $labels.namespace }}/{{ $labels.pod }} is disconnected or not ready, so it does not serve the current configuration.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
# The controller also counts proxies of 0.3.0, and proxies also report without a controller. The ranges cover a store
# that fails intermittently.
- alert: AetherRateLimitsNotShared
  expr: |
    max(
      max_over_time(aether_rate_limit_unshared_proxies{${RELEASE}, job="aether-controller"}[2m])
      or max_over_time(aether_rate_limit_store_failing{${RELEASE}, job=~"aether-(shared|dedicated)-proxy"}[2m])
    ) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Some Aether proxies cannot use the rate limit store. Each of them admits the whole of every shared limit.
    first_step: aetherctl status --release-namespace ${NAMESPACE}
- alert: AetherProxiesLagging
  expr: max by (job) (coxswain_discovery_laggards{${RELEASE}, job=~"aether-(controller|registrar)"}) > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: Connected proxies or agents do not acknowledge the updates of {{ $labels.job }} in time.
    first_step: aetherctl get proxies --release-namespace ${NAMESPACE}
# The counter has no series before the first NACK, so increase() alone would miss that one.
- alert: AetherConfigurationRejected
  expr: |
    count(
      increase(coxswain_discovery_nacks_total{${RELEASE}, job="aether-controller"}[15m]) > 0
      or (coxswain_discovery_nacks_total{${RELEASE}, job="aether-controller"}
        unless last_over_time(coxswain_discovery_nacks_total{${RELEASE}, job="aether-controller"}[1h] offset 15m))
      or aether_xds_refused_resources{${RELEASE}} > 0
    )
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: Envoy rejected configuration. The affected routes or listeners stay at their previous version.
    first_step: aetherctl status --release-namespace ${NAMESPACE}
- alert: AetherBootstrapRejected
  expr: sum by (reason) (rate(coxswain_discovery_bootstrap_total{${RELEASE}, job="aether-controller", result!="issued"}[5m])) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: The Aether controller keeps rejecting certificate requests with reason {{ $labels.reason }}.
    first_step: kubectl --namespace ${NAMESPACE} get events --field-selector reason=BootstrapRejected
- alert: AetherCAError
  expr: max(coxswain_discovery_ca_error{${RELEASE}, job="aether-controller"}) == 1
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: The Aether CA is unusable or expired, or cannot be published or rotated. New proxies may be unable to connect.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
- alert: AetherCAExpiring
  expr: min(coxswain_discovery_ca_expiry_seconds{${RELEASE}, job="aether-controller"}) < 14 * 86400
  for: 10m
  labels: {severity: critical}
  annotations:
    summary: The Aether CA expires within 14 days. After that, proxies cannot connect and mesh traffic fails.
    first_step: aetherctl ca status --release-namespace ${NAMESPACE}
- alert: AetherCARotationStuck
  expr: |
    max(
      coxswain_discovery_ca_rotation_step_seconds{${RELEASE}, job="aether-controller"}
      and on (pod) coxswain_discovery_ca_rotation_step{${RELEASE}, job="aether-controller", step!="idle"} == 1
    ) > 3600
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A step of the Aether CA rotation has waited for over an hour. At its deadline, it continues without the remaining clients.
    first_step: aetherctl ca status --release-namespace ${NAMESPACE}
# SVIDs are renewed when about half of their lifetime remains.
- alert: AetherSVIDExpiring
  expr: |
    min by (namespace, pod) (
      coxswain_discovery_client_svid_remaining_seconds{${RELEASE}} < ${SVID_SECONDS} / 4
      or aether_agent_svid_earliest_expiry_timestamp_seconds{${RELEASE}, job="aether-agent"} - time() < ${WORKLOAD_SVID_SECONDS} / 4
    )
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: Pod {{ $labels.namespace }}/{{ $labels.pod }} has not renewed an SVID, and less than a quarter of its lifetime remains.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
- alert: AetherWebhookCertificateExpiring
  expr: min(aether_webhook_certificate_expiry_seconds{${RELEASE}, job="aether-controller"}) - time() < ${WEBHOOK_SECONDS}
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: The Aether webhook certificate is missing, expired or about to expire. Without it, invalid MeshConfigs are admitted.
    first_step: aetherctl check --release-namespace ${NAMESPACE}
- alert: AetherAgentDegraded
  expr: |
    count by (node, pod) (
      coxswain_discovery_client_state{${RELEASE}, job="aether-agent", state="Ready"} == 0
      or aether_agent_pods{${RELEASE}, job="aether-agent", state=~"Pending|Starting|Capturing"} > 0
    )
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: The Aether agent on node {{ $labels.node }} receives no updates or cannot add pods to the mesh.
    first_step: kubectl --namespace ${NAMESPACE} logs {{ $labels.pod }} --container aether-agent
- alert: AetherMultiClusterDegraded
  expr: |
    count by (pod) (
      aether_registrar_etcd_failing{${RELEASE}, job="aether-registrar"} > 0
      or aether_registrar_cluster_stale{${RELEASE}, job="aether-registrar"} > 0
      or aether_registrar_cluster_name_conflict{${RELEASE}, job="aether-registrar"} > 0
      or aether_registrar_cluster_invalid_exports{${RELEASE}, job="aether-registrar"} > 0
      or aether_registrar_cluster_overlapping_services{${RELEASE}, job="aether-registrar"} > 0
    )
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: Registrar {{ $labels.pod }} reports that endpoints shared between clusters are stale or missing.
    first_step: aetherctl mesh clusters --release-namespace ${NAMESPACE}
- alert: AetherEnvoyOverloaded
  expr: |
    max by (namespace, pod) (envoy_overload_envoy_resource_monitors_fixed_heap_pressure{${RELEASE}}) > 75
    or max by (namespace, pod) (aether_envoy_connection_memory_ratio{${RELEASE}}) * 100 > 75
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Envoy in pod {{ $labels.namespace }}/{{ $labels.pod }} uses over 75% of its heap budget or of its memory for connections.
    first_step: Add replicas, or raise the memory limit of the envoy container.
- alert: AetherEnvoyShedding
  expr: |
    sum by (namespace, pod) (increase(aether_proxy_shed_connections_total{${RELEASE}}[10m])) > 0
    or sum by (namespace, pod) (increase(aether_agent_shed_connections_total{${RELEASE}}[10m])) > 0
    or sum by (namespace, pod) (increase(envoy_envoy_overload_actions_reset_high_memory_stream_count{${RELEASE}}[10m])) > 0
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: Pod {{ $labels.namespace }}/{{ $labels.pod }} has ended its heaviest transfers to keep Envoy within its limits.
    first_step: Add replicas, or raise the memory limit of the envoy container.
- alert: AetherEnvoyCannotShed
  expr: max by (namespace, pod) (aether_envoy_shedding_failed{${RELEASE}}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Pod {{ $labels.namespace }}/{{ $labels.pod }} cannot measure or close Envoy's sockets, so slow transfers can exhaust its memory.
    first_step: kubectl --namespace {{ $labels.namespace }} logs {{ $labels.pod }} --all-containers
