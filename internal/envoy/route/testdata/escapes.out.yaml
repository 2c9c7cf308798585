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
  aether.target:
    '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
    config: {}
