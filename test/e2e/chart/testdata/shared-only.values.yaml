# Least privilege, with monitoring. The alerts and the dashboard have their own tests.
dedicatedGateways: {enabled: false}
sharedProxy: {listenersPerNamespace: 100, certificatesPerNamespace: 0}
monitoring:
  podMonitor:
    enabled: true
    labels: {release: prometheus}
    interval: 15s
    metricRelabelings: [{action: drop, sourceLabels: [__name__], regex: envoy_cluster_upstream_rq_time_.*}]
