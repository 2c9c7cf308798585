package mesh

// auditedChain names the filter chains of an audit that 0.3.0 has started. See [Egress.Audits].
const auditedChain = "audited"

func auditChain(id string) string { return auditedChain + "/" + id }
