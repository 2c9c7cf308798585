# ScopedRouteConfiguration shop/web/80|*
key:
  fragments:
  - string_key: shop/web/80|*
name: shop/web/80|*
route_configuration:
  ignore_port_in_host_matching: true
  name: shop/web/80|*
  request_headers_to_remove:
  - x-aether-scope
  - x-envoy-aether-policy
  - x-envoy-external-address
  - x-envoy-force-trace
  response_headers_to_remove:
  - x-envoy-immediate-health-check-fail
  typed_per_filter_config:
    aether.miss:
      '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
      disabled: true
    aether.policy:
      '@type': type.googleapis.com/envoy.config.route.v3.FilterConfig
      disabled: true
  validate_clusters: false
  virtual_hosts:
  - domains:
    - shop.example
    - shop.example.
    name: shop/web/80|shop.example
    routes:
    - match:
        headers:
        - name: :method
          string_match:
            exact: GET
        - name: x-tier
          string_match:
            exact: gold
        - name: x-build
          string_match:
            safe_regex:
              regex: v[0-9]+
        path: /cart
        query_parameters:
        - name: beta
          string_match:
            exact: "1"
      name: shop/cart/0/0
      route:
        timeout: 0s
        weighted_clusters:
          clusters:
          - name: shop/cart/80
            weight: 9
          - name: shop/cart-next/80
            weight: 1
    - match:
        path_separated_prefix: /cart
        runtime_fraction:
          default_value:
            denominator: MILLION
            numerator: 250000
      name: shop/cart/1/0/0
      route:
        cluster: shop/cart/80
        timeout: 0s
    - direct_response:
        status: 500
      match:
        path_separated_prefix: /cart
      name: shop/cart/1/0/1
    - direct_response:
        status: 404
      match:
        prefix: ""
      name: shop/web/80|shop.example|404
  - domains:
    - '*.shop.example'
    - '*.shop.example.'
    name: shop/web/80|*.shop.example
    routes:
    - match:
        prefix: /
      name: shop/any/0/0
      route:
        cluster: shop/any/80
        timeout: 0s
    - direct_response:
        status: 404
      match:
        prefix: ""
      name: shop/web/80|*.shop.example|404
  - domains:
    - '*'
    name: shop/web/80|*
    routes:
    - direct_response:
        status: 500
      match:
        safe_regex:
          regex: /x.*
      name: shop/none/0/0
    - direct_response:
        status: 404
      match:
        prefix: ""
      name: shop/web/80|*|404
