# ScopedRouteConfiguration shop/web/https|*others
key:
  fragments:
  - string_key: shop/web/https|*others
name: shop/web/https|*others
route_configuration:
  ignore_port_in_host_matching: true
  name: shop/web/https|*others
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
    name: shop/web/https|shop.example
    routes:
    - direct_response:
        status: 404
      match:
        prefix: ""
      name: shop/web/https|shop.example|404
  - domains:
    - '*.other.example'
    - '*.other.example.'
    - other.example
    - other.example.
    name: shop/web/https|*elsewhere
    routes:
    - direct_response:
        status: 421
      match:
        prefix: ""
      name: shop/web/https|*elsewhere|421
      typed_per_filter_config:
        aether.reconnect:
          '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.LuaPerRoute
          shared_vm_id: aether.reconnect
          source_code:
            inline_string: |
              function envoy_on_request(handle)
                local host = (handle:headers():get(":authority") or ""):match("^[^:]*"):lower()
                local info = handle:streamInfo()
                local name = info:requestedServerName()
                if host == name or host == name .. "." then
                  info:drainConnectionUponCompletion()
                end
              end
