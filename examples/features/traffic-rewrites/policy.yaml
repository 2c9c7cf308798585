apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: paths
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  redirects:
  - {pattern: '/manual/(.*)', scheme: https, hostname: docs.example.com, path: /shop/$1, statusCode: 301}
  - {pattern: '/tag/([^/]+)', path: '/search?tag=$1'}
  - {pattern: '/sale/([^/]+)', path: '/search?sale=$1', dropQuery: true}
  rewrites:
  - {pattern: '(?i)/api(/|$)(.*)', path: /$2}
  - {pattern: '^/item/([0-9]+)$', path: '/item.php?id=$1'}
  - {pattern: '/static(/.*)', path: $1, dropQuery: true}
