# The certificate of the webhook is SPIRE's.
spire: {enabled: true}
controller: {spireWorkloadSocket: "unix:///run/spire/agent/api.sock"}
