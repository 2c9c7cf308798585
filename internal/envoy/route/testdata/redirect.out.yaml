# of shop.example
---
match:
  path_separated_prefix: /cart
name: shop/cart/0/0
redirect:
  host_redirect: shop.example
  prefix_rewrite: /basket
  response_code: PERMANENT_REDIRECT
  scheme_redirect: https
response_headers_to_add:
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-set
    value: 100%%
- header:
    key: x-add
    value: a,b
response_headers_to_remove:
- x-gone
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
# of *.shop.example
---
match:
  headers:
  - name: :authority
    string_match:
      safe_regex:
        regex: .*:[0-9]+
  path_separated_prefix: /cart
name: shop/cart/0/0/port
redirect:
  port_redirect: 443
  prefix_rewrite: /basket
  response_code: PERMANENT_REDIRECT
  scheme_redirect: https
response_headers_to_add:
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-set
    value: 100%%
- header:
    key: x-add
    value: a,b
response_headers_to_remove:
- x-gone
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
---
match:
  path_separated_prefix: /cart
name: shop/cart/0/0
redirect:
  prefix_rewrite: /basket
  response_code: PERMANENT_REDIRECT
  scheme_redirect: https
response_headers_to_add:
- append_action: OVERWRITE_IF_EXISTS_OR_ADD
  header:
    key: x-set
    value: 100%%
- header:
    key: x-add
    value: a,b
response_headers_to_remove:
- x-gone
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
