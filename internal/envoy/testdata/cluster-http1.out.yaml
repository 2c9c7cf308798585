# Cluster shop/cart/80
circuit_breakers:
  thresholds:
  - max_connections: 65536
    max_pending_requests: 65536
    max_requests: 65536
    max_retries: 65536
common_lb_config:
  healthy_panic_threshold:
    value: 50
  update_merge_window: 0s
connect_timeout: 5s
eds_cluster_config:
  eds_config:
    ads: {}
    initial_fetch_timeout: 5s
    resource_api_version: V3
  service_name: shop/cart/80
lb_policy: LEAST_REQUEST
name: shop/cart/80
outlier_detection:
  base_ejection_time: 10s
  consecutive_local_origin_failure: 3
  enforcing_consecutive_5xx: 0
  enforcing_failure_percentage_local_origin: 100
  enforcing_local_origin_success_rate: 0
  enforcing_success_rate: 0
  failure_percentage_minimum_hosts: 1
  failure_percentage_request_volume: 4
  failure_percentage_threshold: 40
  interval: 5s
  max_ejection_percent: 100
  max_ejection_time: 30s
  split_external_local_origin_errors: true
per_connection_buffer_limit_bytes: 32768
type: EDS
typed_extension_protocol_options:
  envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
    '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
    common_http_protocol_options:
      idle_timeout: 0s
      max_headers_count: 500
    explicit_http_config:
      http_protocol_options:
        enable_trailers: true
    retry_policy:
      host_selection_retry_max_attempts: "50"
      num_retries: 5
      retriable_request_headers:
      - invert_match: true
        name: x-envoy-max-retries
        string_match:
          exact: "0"
        treat_missing_header_as_empty: true
      retry_back_off:
        base_interval: 0.001s
        max_interval: 0.001s
      retry_host_predicate:
      - name: envoy.retry_host_predicates.previous_hosts
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
      retry_on: connect-failure,refused-stream,reset-before-request
upstream_bind_config:
  socket_options:
  - int_value: "65536"
    level: "6"
    name: "25"
upstream_connection_options: {}
