# Makes Aether use the test cluster's SPIRE.
spire: {enabled: true}
