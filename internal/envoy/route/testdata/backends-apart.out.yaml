---
match:
  path_separated_prefix: /cart
  runtime_fraction:
    default_value:
      denominator: MILLION
      numerator: 500000
name: shop/cart/0/0/0
request_headers_to_add:
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-set
    value: 100%%
- header:
    key: x-add
    value: a,b
request_headers_to_remove:
- x-gone
route:
  cluster: shop/cart/80
  request_mirror_policies:
  - cluster: shop/spy/80
    disable_shadow_host_suffix_append: true
  timeout: 1s
---
direct_response:
  status: 500
match:
  path_separated_prefix: /cart
  runtime_fraction:
    default_value:
      denominator: MILLION
      numerator: 750000
name: shop/cart/0/0/2
request_headers_to_add:
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-set
    value: 100%%
- header:
    key: x-add
    value: a,b
request_headers_to_remove:
- x-gone
---
match:
  path_separated_prefix: /cart
name: shop/cart/0/0/3
route:
  regex_rewrite:
    pattern:
      regex: ^.*$
    substitution: /v2
  request_mirror_policies:
  - cluster: shop/spy/80
    disable_shadow_host_suffix_append: true
  timeout: 1s
  weighted_clusters:
    clusters:
    - name: shop/next/80
      request_headers_to_add:
      - append_action: OVERWRITE_IF_EXISTS_OR_ADD
        header:
          key: x-set
          value: 100%%
      request_headers_to_remove:
      - x-gone
      - x-add
      weight: 1
typed_per_filter_config:
  aether.target:
    '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
    config: {}
