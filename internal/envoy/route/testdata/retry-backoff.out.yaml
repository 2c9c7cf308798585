---
match:
  prefix: /
name: shop/cart/0/0
request_headers_to_add:
- header:
    key: x-envoy-retry-on
    value: retriable-status-codes
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-envoy-max-retries
    value: "1"
route:
  cluster: shop/cart/80/retry
  retry_policy:
    host_selection_retry_max_attempts: "50"
    num_retries: 5
    retriable_headers:
    - name: proxy-connection
      string_match:
        safe_regex:
          regex: true|dropped
    retriable_request_headers:
    - invert_match: true
      name: x-envoy-max-retries
      string_match:
        exact: "0"
      treat_missing_header_as_empty: true
    retry_back_off:
      base_interval: 0.100s
      max_interval: 0.100s
    retry_host_predicate:
    - name: envoy.retry_host_predicates.previous_hosts
      typed_config:
        '@type': type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
    retry_on: connect-failure,refused-stream,reset-before-request,retriable-headers
  timeout: 0s
