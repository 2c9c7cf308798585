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
  aether.target:
    '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
    config: {}
