# ScopedRouteConfiguration shop/web/80|shop.example
key:
  fragments:
  - string_key: shop/web/80|shop.example
name: shop/web/80|shop.example
route_configuration:
  ignore_port_in_host_matching: true
  name: shop/web/80|shop.example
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
    request_body_buffer_limit: "1048576"
    routes:
    - direct_response:
        status: 404
      match:
        prefix: ""
      name: shop/web/80|shop.example|404
