# An external CA, with all optional objects disabled.
discovery: {ca: {mode: external, secretName: our-ca}, trustDomain: example.org, port: 15051, bootstrapPort: 15052}
gatewayClass: {create: false}
meshConfig: {createDefault: false}
controller: {podDisruptionBudget: {enabled: false}}
sharedProxy: {podDisruptionBudget: {enabled: false}}
webhook: {enabled: false}
