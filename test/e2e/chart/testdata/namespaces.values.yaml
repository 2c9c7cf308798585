# A release that watches only some namespaces.
watchNamespaces: [shop, billing]
gatewayClass: {name: shops}
webhook: {certificate: self}
