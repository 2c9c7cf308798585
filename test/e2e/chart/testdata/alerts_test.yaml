# Input for "promtool test rules". TestAlertsFireAsSpecified renders rules.yaml from the chart.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  # One replica is enough. The controller of another release is not.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1x9 0x20}
      - {series: 'up{release_namespace="aether-system", job="aether-controller", pod="b"}', values: 0x30}
      - {series: 'up{release_namespace="other", job="aether-controller", pod="c"}', values: 1x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherControllerDown", alertstate="firing"})'
        eval_time: 13m
        exp_samples: []
      - expr: 'count by (release_namespace) (ALERTS{alertname="AetherControllerDown", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{release_namespace="aether-system"}', value: 1}]
  # The controller vanishes. An older agent has the first certificate, and later only a Gateway has one.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1x9 stale}
      - {series: 'up{release_namespace="other", job="aether-controller", pod="c"}', values: 1x50}
      - {series: 'aether_agent_svid_earliest_expiry_timestamp_seconds{release_namespace="aether-system", job="aether-agent", pod="old"}', values: 46800x20 stale}
      - {series: 'aether_xds_mesh_certificate_expiry_timestamp_seconds{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 50400x30 stale}
      - {series: 'aether_agent_svid_earliest_expiry_timestamp_seconds{release_namespace="aether-system", job="aether-agent", pod="idle"}', values: Inf+0x50}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherMeshCertificatesNotRenewed", alertstate="firing"})'
        eval_time: 13m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherMeshCertificatesNotRenewed", alertstate="firing"})'
        eval_time: 40m
        exp_samples: []
    alert_rule_test:
      - alertname: AetherMeshCertificatesNotRenewed
        eval_time: 16m
        exp_alerts:
          - exp_labels: {release_namespace: aether-system, severity: warning}
            exp_annotations:
              summary: No Aether controller renews the mesh's certificates. New mesh connections fail from 1970-01-01 13:00:00 +0000 UTC.
              first_step: aetherctl check --release-namespace aether-system
      - alertname: AetherMeshCertificatesNotRenewed
        eval_time: 25m
        exp_alerts:
          - exp_labels: {release_namespace: aether-system, severity: warning}
            exp_annotations:
              summary: No Aether controller renews the mesh's certificates. New mesh connections fail from 1970-01-01 14:00:00 +0000 UTC.
              first_step: aetherctl check --release-namespace aether-system
  # The last shared-proxy target fails, and then vanishes.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-shared-proxy", pod="a"}', values: 1x9 0x9 stale}
      - {series: 'up{release_namespace="aether-system", job="aether-shared-proxy", pod="b"}', values: 0x9 stale}
      - {series: 'up{release_namespace="other", job="aether-shared-proxy", pod="other"}', values: 1x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherNoProxyServing", alertstate="firing"})'
        eval_time: 11m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherNoProxyServing", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherNoProxyServing", alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
  # The last registrar target fails, and then vanishes.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-registrar", pod="a"}', values: 1x9 0x9 stale}
      - {series: 'up{release_namespace="aether-system", job="aether-registrar", pod="b"}', values: 0x9 stale}
      - {series: 'up{release_namespace="other", job="aether-registrar", pod="other"}', values: 1x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherRegistrarDown", alertstate="firing"})'
        eval_time: 11m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherRegistrarDown", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherRegistrarDown", alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
  # The last agent target fails, and then vanishes.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-agent", pod="a"}', values: 1x9 0x9 stale}
      - {series: 'up{release_namespace="aether-system", job="aether-agent", pod="b"}', values: 0x9 stale}
      - {series: 'up{release_namespace="other", job="aether-agent", pod="other"}', values: 1x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherAgentsDown", alertstate="firing"})'
        eval_time: 11m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherAgentsDown", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherAgentsDown", alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
  # The proxies can be scraped, but none is ready.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-shared-proxy", pod="a"}', values: 1x20}
      - {series: 'up{release_namespace="aether-system", job="aether-shared-proxy", pod="b"}', values: 1x20}
      - {series: 'aether_proxy_serving{release_namespace="aether-system", job="aether-shared-proxy", pod="a"}', values: 0x20}
      - {series: 'aether_proxy_serving{release_namespace="aether-system", job="aether-shared-proxy", pod="b"}', values: 1x9 0x10}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherNoProxyServing", alertstate="firing"})'
        eval_time: 11m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherNoProxyServing", alertstate="firing"})'
        eval_time: 13m
        exp_samples: [{labels: '{}', value: 1}]
  # New and deleted Gateways do not alert.
  - interval: 1m
    input_series:
      - {series: 'aether_dedicated_gateway_ready{release_namespace="aether-system", job="aether-controller", gateway_namespace="shop", gateway="web"}', values: 1x4 0x15}
      - {series: 'aether_dedicated_gateway_ready{release_namespace="aether-system", job="aether-controller", gateway_namespace="shop", gateway="new"}', values: 0x3 1x15}
      - {series: 'aether_dedicated_gateway_ready{release_namespace="aether-system", job="aether-controller", gateway_namespace="shop", gateway="deleted"}', values: 1 0 stale}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherDedicatedGatewayDown", alertstate="firing"})'
        eval_time: 8m
        exp_samples: []
      - expr: 'count by (gateway) (ALERTS{alertname="AetherDedicatedGatewayDown", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{gateway="web"}', value: 1}]
  # Replacing an agent does not alert.
  - interval: 1m
    input_series:
      - {series: 'aether_mesh_pods_without_agent{release_namespace="aether-system", job="aether-controller", pod_node="a"}', values: 3x10}
      - {series: 'aether_mesh_pods_without_agent{release_namespace="aether-system", job="aether-controller", pod_node="b"}', values: 3x2 stale}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherNodeWithoutAgent", alertstate="firing"})'
        eval_time: 4m
        exp_samples: []
      - expr: 'count by (pod_node) (ALERTS{alertname="AetherNodeWithoutAgent", alertstate="firing"})'
        eval_time: 6m
        exp_samples: [{labels: '{pod_node="a"}', value: 1}]
  # A pod of each component is down. A restart or a deletion does not alert.
  - interval: 1m
    input_series:
      - {series: 'up{release_namespace="aether-system", job="aether-controller", pod="down"}', values: 0x15}
      - {series: 'up{release_namespace="aether-system", job="aether-shared-proxy", pod="down"}', values: 0x15}
      - {series: 'up{release_namespace="aether-system", job="aether-dedicated-proxy", pod="down"}', values: 0x15}
      - {series: 'up{release_namespace="aether-system", job="aether-agent", pod="down"}', values: 0x15}
      - {series: 'up{release_namespace="aether-system", job="aether-registrar", pod="down"}', values: 0x15}
      - {series: 'up{release_namespace="aether-system", job="aether-agent", pod="restarted"}', values: 0x3 1x12}
      - {series: 'up{release_namespace="aether-system", job="aether-agent", pod="deleted"}', values: 0x3 stale}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherPodDown", alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherPodDown", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{pod="down"}', value: 5}]
  # A failover does not alert.
  - interval: 1m
    input_series:
      - {series: 'aether_leader{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1x4 0x25}
      - {series: 'aether_leader{release_namespace="aether-system", job="aether-controller", pod="b"}', values: 0x6 1x7 0x15}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherNoLeader", alertstate="firing"})'
        eval_time: 12m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherNoLeader", alertstate="firing"})'
        eval_time: 21m
        exp_samples: [{labels: '{}', value: 1}]
  # A restart does not alert.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_replicas{release_namespace="aether-system", job="aether-controller", pod="a", state="unreachable"}', values: 0 1x3 0x9 1x15}
      - {series: 'coxswain_discovery_replicas{release_namespace="aether-system", job="aether-controller", pod="a", state="connected"}', values: 2x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherReplicaUnreachable", alertstate="firing"})'
        eval_time: 14m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherReplicaUnreachable", alertstate="firing"})'
        eval_time: 26m
        exp_samples: [{labels: '{}', value: 1}]
  # Each of the three causes alerts for its pod.
  - interval: 1m
    input_series:
      - {series: 'aether_source_synced{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 0x30}
      - {series: 'aether_source_synced{release_namespace="aether-system", job="aether-controller", pod="healthy"}', values: 0 1x29}
      - {series: 'aether_source_faults{release_namespace="aether-system", job="aether-controller", pod="healthy"}', values: 0x30}
      - {series: 'aether_source_faults{release_namespace="aether-system", job="aether-controller", pod="b"}', values: 1x30}
      - {series: 'aether_registrar_failing_watches{release_namespace="aether-system", job="aether-registrar", pod="r"}', values: 2x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherWatchFailing", alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherWatchFailing", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{pod="a"}', value: 1}, {labels: '{pod="b"}', value: 1}, {labels: '{pod="r"}', value: 1}]
  # Agents have their own alert.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-shared-proxy", pod="healthy", state="Ready"}', values: 0x3 1x20}
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-shared-proxy", pod="healthy", state="Degraded"}', values: 0x20}
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-dedicated-proxy", pod="p", state="Ready"}', values: 1 0x20}
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-agent", pod="a", state="Ready"}', values: 0x20}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherProxyDisconnected", alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherProxyDisconnected", alertstate="firing"})'
        eval_time: 12m
        exp_samples: [{labels: '{pod="p"}', value: 1}]
  # A short lag does not alert.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_laggards{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1x4 0x9 3x15}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherProxiesLagging", alertstate="firing"})'
        eval_time: 14m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherProxiesLagging", alertstate="firing"})'
        eval_time: 26m
        exp_samples: [{labels: '{}', value: 1}]
  # The first NACK and a later one each alert for 15 minutes.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_nacks_total{release_namespace="aether-system", job="aether-controller", pod="a", type="Listener"}', values: _x10 1x30 2x30}
      - {series: 'aether_xds_refused_resources{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 0x70}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 30m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 44m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 60m
        exp_samples: []
  # A resource that stays rejected keeps alerting.
  - interval: 1m
    input_series:
      - {series: 'aether_xds_refused_resources{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 1x40}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherConfigurationRejected", alertstate="firing"})'
        eval_time: 40m
        exp_samples: [{labels: '{}', value: 1}]
  # Issued SVIDs and a short burst do not alert.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_bootstrap_total{release_namespace="aether-system", job="aether-controller", pod="a", result="issued"}', values: 0+9x30}
      - {series: 'coxswain_discovery_bootstrap_total{release_namespace="aether-system", job="aether-controller", pod="a", result="refused", reason="RateLimited"}', values: 0+9x3 27x27}
      - {series: 'coxswain_discovery_bootstrap_total{release_namespace="aether-system", job="aether-controller", pod="a", result="refused", reason="NotAllowed"}', values: 0+2x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherBootstrapRejected", alertstate="firing"})'
        eval_time: 14m
        exp_samples: []
      - expr: 'count by (reason) (ALERTS{alertname="AetherBootstrapRejected", alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{reason="NotAllowed"}', value: 1}]
  # An error on one replica is enough.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_ca_error{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 0x9 1x10}
      - {series: 'coxswain_discovery_ca_error{release_namespace="aether-system", job="aether-controller", pod="b"}', values: 0x20}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherCAError", alertstate="firing"})'
        eval_time: 12m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherCAError", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
  # The alert starts below 14 days, which is 1,209,600 s.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_ca_expiry_seconds{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1210800-60x40}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherCAExpiring", alertstate="firing"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherCAExpiring", alertstate="firing"})'
        eval_time: 32m
        exp_samples: [{labels: '{}', value: 1}]
  # Time spent idle does not count.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_ca_rotation_step{release_namespace="aether-system", job="aether-controller", pod="a", step="idle"}', values: 1x19 0x80}
      - {series: 'coxswain_discovery_ca_rotation_step{release_namespace="aether-system", job="aether-controller", pod="a", step="sign"}', values: 0x19 1x80}
      - {series: 'coxswain_discovery_ca_rotation_step_seconds{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 90000+60x19 0+60x80}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherCARotationStuck", alertstate="firing"})'
        eval_time: 19m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherCARotationStuck", alertstate="firing"})'
        eval_time: 79m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherCARotationStuck", alertstate="firing"})'
        eval_time: 87m
        exp_samples: [{labels: '{}', value: 1}]
  # A quarter of the default lifetime is 21,600 s. A proxy without an SVID reports NaN, and an agent without pods +Inf.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_client_svid_remaining_seconds{release_namespace="aether-system", job="aether-shared-proxy", pod="healthy"}', values: 35000-60x30}
      - {series: 'coxswain_discovery_client_svid_remaining_seconds{release_namespace="aether-system", job="aether-shared-proxy", pod="new"}', values: NaN+0x30}
      - {series: 'coxswain_discovery_client_svid_remaining_seconds{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 22200-60x30}
      - {series: 'aether_agent_svid_earliest_expiry_timestamp_seconds{release_namespace="aether-system", job="aether-agent", pod="a"}', values: 22200x30}
      - {series: 'aether_agent_svid_earliest_expiry_timestamp_seconds{release_namespace="aether-system", job="aether-agent", pod="idle"}', values: Inf+0x30}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherSVIDExpiring", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherSVIDExpiring", alertstate="firing"})'
        eval_time: 17m
        exp_samples: [{labels: '{pod="a"}', value: 1}, {labels: '{pod="p"}', value: 1}]
  # The metric is a Unix time, and 30 days are 2,592,000 s.
  - interval: 1m
    input_series:
      - {series: 'aether_webhook_certificate_expiry_seconds{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 2593200x40}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherWebhookCertificateExpiring", alertstate="firing"})'
        eval_time: 20m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherWebhookCertificateExpiring", alertstate="firing"})'
        eval_time: 32m
        exp_samples: [{labels: '{}', value: 1}]
  # One disconnected stream, or a pod that stays pending, alerts for its node.
  - interval: 1m
    input_series:
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-agent", pod="a", node="one", scope="Mesh", state="Ready"}', values: 1x20}
      - {series: 'coxswain_discovery_client_state{release_namespace="aether-system", job="aether-agent", pod="a", node="one", scope="Registry", state="Ready"}', values: 0x20}
      - {series: 'aether_agent_pods{release_namespace="aether-system", job="aether-agent", pod="b", node="two", state="Pending"}', values: 1x20}
      - {series: 'aether_agent_pods{release_namespace="aether-system", job="aether-agent", pod="c", node="healthy", state="Enrolled"}', values: 9x20}
      - {series: 'aether_agent_pods{release_namespace="aether-system", job="aether-agent", pod="c", node="healthy", state="Pending"}', values: 1x2 0x17}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherAgentDegraded", alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count by (node) (ALERTS{alertname="AetherAgentDegraded", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{node="one"}', value: 1}, {labels: '{node="two"}', value: 1}]
  # Socket buffers fill the memory while the heap stays empty.
  - interval: 1m
    input_series:
      - {series: 'envoy_overload_envoy_resource_monitors_fixed_heap_pressure{release_namespace="aether-system", pod="proxy"}', values: 1x20}
      - {series: 'aether_envoy_connection_memory_ratio{release_namespace="aether-system", pod="proxy"}', values: 0.7x9 0.9x10}
      - {series: 'aether_proxy_shed_connections_total{release_namespace="aether-system", pod="proxy"}', values: 0x12 5x7}
      - {series: 'aether_agent_shed_connections_total{release_namespace="aether-system", pod="agent"}', values: 0x12 5x7}
      - {series: 'envoy_envoy_overload_actions_reset_high_memory_stream_count{release_namespace="aether-system", pod="http2"}', values: 0x12 5x7}
      - {series: 'aether_envoy_shedding_failed{release_namespace="aether-system", pod="broken"}', values: 0x9 1x10}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"AetherEnvoy.*", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (alertname, pod) (ALERTS{alertname=~"AetherEnvoy.*", alertstate="firing"})'
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="AetherEnvoyOverloaded", pod="proxy"}', value: 1}
          - {labels: '{alertname="AetherEnvoyShedding", pod="proxy"}', value: 1}
          - {labels: '{alertname="AetherEnvoyShedding", pod="agent"}', value: 1}
          - {labels: '{alertname="AetherEnvoyShedding", pod="http2"}', value: 1}
          - {labels: '{alertname="AetherEnvoyCannotShed", pod="broken"}', value: 1}
  # The alert starts above 75%.
  - interval: 1m
    input_series:
      - {series: 'envoy_overload_envoy_resource_monitors_fixed_heap_pressure{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 75x9 80x10}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherEnvoyOverloaded", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherEnvoyOverloaded", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{pod="p"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'aether_registrar_cluster_stale{release_namespace="aether-system", job="aether-registrar", pod="r", mesh_cluster="west"}', values: 0x4 1x15}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherMultiClusterDegraded", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: 'count by (pod) (ALERTS{alertname="AetherMultiClusterDegraded", alertstate="firing"})'
        eval_time: 16m
        exp_samples: [{labels: '{pod="r"}', value: 1}]
  # A proxy reports an intermittent failure. Later, the controller reports a lasting one.
  - interval: 1m
    input_series:
      - {series: 'aether_rate_limit_store_failing{release_namespace="aether-system", job="aether-shared-proxy", pod="p"}', values: 1 0 1 0 1 0 1 0x20}
      - {series: 'aether_rate_limit_unshared_proxies{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 0x14 2x12}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AetherRateLimitsNotShared", alertstate="firing"})'
        eval_time: 6m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count(ALERTS{alertname="AetherRateLimitsNotShared", alertstate="firing"})'
        eval_time: 18m
        exp_samples: []
      - expr: 'count(ALERTS{alertname="AetherRateLimitsNotShared", alertstate="firing"})'
        eval_time: 22m
        exp_samples: [{labels: '{}', value: 1}]
  # The labels and annotations of a notification.
  - interval: 1m
    input_series:
      - {series: 'aether_source_faults{release_namespace="aether-system", job="aether-controller", pod="a"}', values: 1x15}
    alert_rule_test:
      - alertname: AetherWatchFailing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, release_namespace: aether-system, pod: a}
            exp_annotations:
              summary: Pod a cannot watch some resources, so routes or endpoints may be out of date.
              first_step: kubectl --namespace aether-system logs a
