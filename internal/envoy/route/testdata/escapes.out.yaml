---
match:
  safe_regex:
    regex: /caf%(?i:C3)%(?i:A9)/a\.b(/.*)?
name: shop/cart/0/0
route:
  cluster: shop/cart/80
  regex_rewrite:
    pattern:
      regex: ^/caf%(?i:C3)%(?i:A9)/a\.b
    substitution: /cart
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
          inline_string: '%PATH(NQ:PATH)%'
      object_key: aether.path
