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
    value: "3"
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-envoy-retriable-status-codes
    value: 502,503
route:
  cluster: shop/cart/80
  retry_policy:
    per_try_timeout: 1s
  timeout: 0s
