# The site that `make docs` builds. See docs/contributing/manual.md.
site_name: Aether
site_description: A Kubernetes gateway and sidecar-less service mesh on unmodified Envoy
site_dir: .build/site

theme:
  name: material
  font: false # web fonts would load from another host
  logo: assets/logo.svg
  favicon: assets/logo.svg
  features:
    - content.code.copy
    - navigation.footer
    - navigation.prune
    - navigation.sections
    - navigation.tabs
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      accent: custom
      toggle: {icon: material/weather-night, name: Switch to the dark theme}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      accent: custom
      toggle: {icon: material/weather-sunny, name: Switch to the light theme}
extra_css: [assets/site.css]

plugins:
  - search:
      separator: '[\s\-,:=\[\]()"/]+|\.(?!\d)' # finds drainSeconds in mesh.agent.drainSeconds

hooks: [tools/docs/repository.py, tools/docs/github.py]
watch: [CHANGELOG.md, CONTRIBUTING.md, README.md, SECURITY.md, examples]

markdown_extensions:
  - pymdownx.highlight: {pygments_lang_class: true}
  - pymdownx.quotes: {callouts: true}
  - pymdownx.superfences
  - sane_lists
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors

# With --strict, each of these warnings fails the build.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: /adr/0*.md

# Paths below repository/ are files outside docs/.
nav:
  - Get started:
      - Overview: README.md
      - Quick starts:
          - On one machine: quickstart/standalone.md
          - On Kubernetes: quickstart/kubernetes.md
          - Try the mesh: quickstart/mesh.md
      - Concepts:
          - concepts/gateways.md
          - concepts/mesh.md
          - concepts/security.md
  - Guides:
      - Gateways:
          - guides/https.md
          - guides/cert-manager.md
          - guides/external-dns.md
          - guides/canary.md
          - guides/rewrites.md
          - guides/grpc-and-tcp.md
          - guides/login.md
          - guides/passwords.md
          - guides/forward-auth.md
          - guides/external-processing.md
          - guides/firewall.md
          - guides/rate-limit.md
          - guides/shared-rate-limit.md
          - guides/ingress-nginx.md
          - guides/compare.md
          - guides/envoy-gateway.md
      - Mesh:
          - guides/mesh-access.md
          - guides/mesh-jwt.md
          - guides/mesh-lockdown.md
          - guides/mesh-routes.md
          - guides/mesh-http.md
          - guides/spire.md
          - guides/multi-cluster.md
          - guides/other-mesh.md
      - Installation:
          - guides/gitops.md
          - guides/console.md
          - guides/failing-requests.md
          - guides/access-logs.md
          - guides/telemetry.md
          - guides/external-ca.md
          - guides/multiple-releases.md
  - Operations:
      - Set up:
          - operations/install.md
          - operations/platforms.md
          - performance.md
          - operations/proxies.md
          - operations/security.md
      - Run:
          - operations/monitoring.md
          - operations/troubleshooting.md
          - operations/mesh.md
          - operations/upgrade.md
          - operations/uninstall.md
      - Releases:
          - repository/CHANGELOG.md
          - repository/SECURITY.md
  - Reference:
      - Contents: reference/README.md
      - repository/examples/README.md
      - reference/glossary.md
      - Routing:
          - reference/features.md
          - reference/listeners.md
          - reference/httproute.md
          - reference/grpcroute.md
          - reference/layer4.md
          - reference/ingress.md
          - reference/ingress-nginx.md
          - reference/ingress-settings.md
          - reference/ingress-differences.md
          - reference/ingress-controllers.md
          - reference/ingress-conversion.md
          - reference/conversion.md
          - reference/istio.md
          - reference/envoy-gateway.md
          - reference/linkerd.md
          - reference/http.md
          - reference/http3.md
          - reference/transfers.md
          - reference/backends.md
          - reference/sessions.md
          - reference/equivalents.md
      - Policies and settings:
          - reference/authpolicy.md
          - reference/inspectionpolicy.md
          - reference/firewall.md
          - reference/oidc.md
          - reference/trafficpolicy.md
          - reference/shared-rate-limits.md
          - reference/responses.md
          - reference/policy-precedence.md
          - reference/empty-fields.md
          - reference/accesspolicy.md
          - reference/accesspolicy-auth.md
          - reference/plaintext-ports.md
          - reference/egresspolicy.md
          - reference/suggest.md
          - reference/policy-audit.md
          - reference/gatewayparameters.md
          - reference/meshconfig.md
          - reference/configuration.md
      - Mesh:
          - reference/mesh-traffic.md
          - reference/mesh-budgets.md
          - reference/mesh-routes.md
          - reference/mesh-node.md
          - reference/mesh-cni.md
          - reference/mesh-platforms.md
          - reference/mesh-upgrade.md
          - reference/mesh-ip-families.md
          - reference/spire.md
          - reference/multi-cluster.md
      - Installation:
          - reference/values.md
          - reference/gateway-api-versions.md
          - reference/tested-platforms.md
          - reference/packaging.md
          - reference/make-install.md
          - reference/proxies.md
          - reference/multiple-releases.md
          - reference/endpoints.md
          - reference/standalone.md
          - reference/state-directory.md
      - Security:
          - reference/control-plane-security.md
          - reference/envoy-extensions.md
          - reference/discovery-errors.md
          - reference/certificates.md
          - reference/rbac.md
      - Commands:
          - reference/commands.md
          - reference/installation-checks.md
          - reference/inspection.md
          - reference/trace.md
          - reference/top.md
          - reference/tap.md
          - reference/failure-causes.md
          - reference/console.md
          - reference/bundle.md
          - reference/checks.md
          - reference/codes.md
      - Status and telemetry:
          - reference/status.md
          - reference/metrics.md
          - reference/alerts.md
          - reference/access-logs.md
          - reference/opentelemetry.md
  - Contributors:
      - Contents: contributing/README.md
      - Development:
          - repository/CONTRIBUTING.md
          - repository/test/cluster/README.md
          - contributing/testing.md
          - contributing/benchmarks.md
          - contributing/releasing.md
          - contributing/manual.md
      - Design:
          - architecture/overview.md
          - architecture/controller.md
          - architecture/controller-failures.md
          - architecture/proxy.md
          - architecture/agent.md
          - architecture/registrar.md
          - architecture/standalone.md
          - architecture/mesh-config.md
          - adr/README.md
