# Cluster aether-otel
circuit_breakers:
  thresholds:
  - max_pending_requests: 64
    max_requests: 64
    max_retries: 0
connect_timeout: 2s
dns_lookup_family: V4_PREFERRED
load_assignment:
  cluster_name: aether-otel
  endpoints:
  - lb_endpoints:
    - endpoint:
        address:
          socket_address:
            address: 10.0.0.1
            port_value: 4317
name: aether-otel
track_cluster_stats:
  per_endpoint_stats: true
transport_socket:
  name: envoy.transport_sockets.tls
  typed_config:
    '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
    common_tls_context:
      alpn_protocols:
      - h2
      combined_validation_context:
        default_validation_context:
          match_typed_subject_alt_names:
          - matcher:
              exact: collector.otel.svc
            san_type: DNS
        validation_context_sds_secret_config:
          name: aether-otel
          sds_config:
            ads: {}
            initial_fetch_timeout: 5s
            resource_api_version: V3
      tls_params:
        ecdh_curves:
        - X25519
        - P-256
        - P-384
        - P-521
        signature_algorithms:
        - ecdsa_secp256r1_sha256
        - rsa_pss_rsae_sha256
        - rsa_pkcs1_sha256
        - ecdsa_secp384r1_sha384
        - rsa_pss_rsae_sha384
        - rsa_pkcs1_sha384
        - ecdsa_secp521r1_sha512
        - rsa_pss_rsae_sha512
        - rsa_pkcs1_sha512
        - ed25519
        - rsa_pkcs1_sha1
        tls_maximum_protocol_version: TLSv1_3
        tls_minimum_protocol_version: TLSv1_2
    sni: collector.otel.svc
type: STRICT_DNS
typed_extension_protocol_options:
  envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
    '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
    common_http_protocol_options:
      max_stream_duration: 10s
    explicit_http_config:
      http2_protocol_options:
        connection_keepalive:
          interval: 10s
          timeout: 5s
upstream_connection_options:
  tcp_keepalive:
    keepalive_interval: 10
    keepalive_probes: 3
    keepalive_time: 60
wait_for_warm_on_init: false
