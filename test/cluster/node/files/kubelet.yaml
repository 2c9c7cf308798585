apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDomain: cluster.local
clusterDNS: ["{{.DNS}}"]
resolvConf: /etc/resolv.conf
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true}
  x509: {clientCAFile: {{.CA}}}
authorization: {mode: Webhook}
tlsCertFile: {{.Cert}}
tlsPrivateKeyFile: {{.Key}}
# Support cgroup v1 and v2 without systemd. containerd chooses the pods' cgroups.
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
localStorageCapacityIsolation: false
oomScoreAdj: 0
# Disable eviction and image garbage collection, because images cannot be pulled again.
evictionHard: {}
imageGCHighThresholdPercent: 100
imageMinimumGCAge: 8760h
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/kubelet/volume-plugins
serializeImagePulls: false
logging: {verbosity: 1}
{{- with .KubeletSync}}
syncFrequency: {{.}}
{{- end}}
