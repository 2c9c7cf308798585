package hcm

// AuditedRoute marks the connections of an audit that 0.3.0 has started. The routes of an egress scope are named
// Allowed or Denied.
const AuditedRoute = "audited"
