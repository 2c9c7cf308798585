---
match:
  path_separated_prefix: /cart
name: shop/cart/0/0
route:
  cluster: shop/cart/80
  host_rewrite_literal: cart.example
  regex_rewrite:
    pattern:
      regex: ^/cart/?
    substitution: /
  timeout: 0s
typed_per_filter_config:
  aether.policy:
    '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
    config: {}
  aether.policy.select:
    '@type': type.googleapis.com/envoy.extensions.filters.http.set_filter_state.v3.Config
    on_request_headers:
    - factory_key: envoy.string
      format_string:
        text_format_source:
          inline_string: '%REQ(:AUTHORITY)%'
      object_key: aether.host
    - factory_key: envoy.string
      format_string:
        text_format_source:
          inline_string: '%PATH(NQ:PATH)%'
      object_key: aether.path
