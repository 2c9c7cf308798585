# Helm values for "make conformance-on-demand".
mesh:
  http: on-demand
