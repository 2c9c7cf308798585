# SPIRE issues the webhook certificate.
spire: {enabled: true}
controller: {spireWorkloadSocket: "unix:///run/spire/agent/api.sock"}
