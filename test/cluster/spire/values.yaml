# Makes Aether use the test cluster's SPIRE.
spire: {enabled: true, trustDomain: spire.test, adminSocket: /run/spire/admin/admin.sock}
