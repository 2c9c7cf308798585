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
