# Suggested 6 policies in audit mode for namespace shop.
# They cover only the period from 2026-01-02T03:04:00Z to 2026-01-02T03:09:00Z (5m0s).
# Calls at other times are missing.
#
# These callers had no identity, so plaintextPorts opens their ports to every address:
#   192.0.2.1 called port 8081 of Deployment web
#   pod monitoring/prometheus-0 (10.1.0.9) called port 9090 of Deployment web
#
# NO HOSTNAME is known for these addresses, so a failover would be denied. Before you enforce, run this command again,
# and restart each workload while it watches (kubectl rollout restart), so that it sees the DNS answers:
#   Deployment web called [2001:db8::1]:25
#
# These workloads saw no call with an identity, so their AccessPolicies allow none:
#   CronJob report
#
# These pods are outside the mesh, or their agent was not read. Their traffic is missing:
#   pod legacy of Pod legacy
#
# These workloads have no policy:
#   CronJob nightly: no pod ran in the period
#   Pod debug: its pods have no lasting label to select; add one
#
# INCOMPLETE. Traffic may be missing:
#   agent a missed the time before 2026-01-02T03:05:00Z, because it restarted or was unreachable
#   agent a: overflow?kind: Secret?
#   agent b could not be read: connection refused
#   the traffic of pod brief is left out, because the pod was deleted before its labels were read
---
# Port 5432 carried TCP connections, so its callers get the whole port. If it serves HTTP, set appProtocol on its Service.
# The pods of some callers in namespace shop were not found, so it is unknown whether other workloads share their ServiceAccounts.
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  name: db-suggested-2
  namespace: shop
spec:
  mode: Audit
  podSelector:
    matchExpressions:
    - key: app
      operator: In
      values:
      - db
  rules:
  - action: Allow
    from:
    - namespace: shop
      serviceAccount: web
    ports:
    - 5432
---
# StatefulSet db reached nothing outside the cluster, so this policy allows nothing there.
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata:
  name: db-suggested-2
  namespace: shop
spec:
  mode: Audit
  podSelector:
    matchExpressions:
    - key: app
      operator: In
      values:
      - db
---
# CronJob report accepted no call that a rule could name, so this policy allows none.
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  name: report-suggested
  namespace: shop
spec:
  mode: Audit
  podSelector:
    matchLabels:
      app: web
      task: report
---
# CronJob report reached nothing outside the cluster, so this policy allows nothing there.
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata:
  name: report-suggested
  namespace: shop
spec:
  mode: Audit
  podSelector:
    matchLabels:
      app: web
      task: report
---
# Left out: requests of aether-system/aether-proxy to port 8080 whose path looks like a pattern, such as "/*".
# Left out: requests of lab/scan to port 8080 that an enforced policy denied.
# The callers of port 9090 get the whole port, because a port in plaintextPorts cannot have http or grpc rules.
# The pods of some callers in namespace aether-system were not found, so it is unknown whether other workloads share their ServiceAccounts.
# The pods of some callers in namespace shop were not found, so it is unknown whether other workloads share their ServiceAccounts.
# The selector also matches the pods of CronJob report, which therefore get these rules and the next EgressPolicy too.
# plaintextPorts opens port 8081 to every address and request, because 192.0.2.1 had no identity. Add cidrs, or add the callers to the mesh and remove the entry.
# plaintextPorts opens port 9090 to every address and request, because pod monitoring/prometheus-0 (10.1.0.9) had no identity. Add cidrs, or add the callers to the mesh and remove the entry.
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  name: web-suggested
  namespace: shop
spec:
  mode: Audit
  plaintextPorts:
  - port: 8081
  - port: 9090
  podSelector:
    matchLabels:
      app: web
  rules:
  - action: Allow
    from:
    - namespace: aether-system
      serviceAccount: aether-proxy
    http:
    - methods:
      - DELETE
      paths:
      - /orders/{id}
    - methods:
      - GET
      paths:
      - /
      - /orders/{id}
    ports:
    - 8080
  - action: Allow
    from:
    - namespace: shop
      serviceAccount: cart
    grpc:
    - methods:
      - Create
      - Get
      service: pkg.Orders
    ports:
    - 8080
  - action: Allow
    from:
    - namespace: shop
      serviceAccount: cart
    ports:
    - 9090
---
# Left out: 203.0.113.2:443 ads.example.com, which the enforced EgressPolicies do not list.
# No DNS answer named 2001:db8::1. If the application dials a hostname, list that with match: Address instead, or a failover will be denied.
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata:
  name: web-suggested
  namespace: shop
spec:
  allow:
  - cidrs:
    - 2001:db8::1/128
    ports:
    - 25
  - hostnames:
    - pay.example.com
    ports:
    - 443
  mode: Audit
  podSelector:
    matchLabels:
      app: web
