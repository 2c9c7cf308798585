# One of several releases.
watchNamespaces: [shop, billing]
gatewayClass: {name: shops}
webhook: {certificate: self}
