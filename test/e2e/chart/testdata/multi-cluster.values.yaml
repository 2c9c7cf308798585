discovery: {ca: {mode: external}}
networkPolicy: {enabled: true}
mesh:
  enabled: true
  clusterName: east
  registrar:
    backend: etcd
    syncInterval: 1m
    etcd: {endpoints: ["https://etcd-0.example.com:2379", "https://[2001:db8::1]:2379"], secretName: aether-etcd}
