package code

// Codes for the pods of policies, and for their callers outside the mesh.
const (
	CutsOffAPIServer     ID = "AET3230"
	CutsOffScraper       ID = "AET3231"
	CutsOffService       ID = "AET3232"
	DenyRefusesPlaintext ID = "AET3233"
	PlaintextClosed      ID = "AET3234"
	PlaintextBypass      ID = "AET3235"
	PolicySelectsNoPod   ID = "AET3236"
)

func plaintextPorts() []Code {
	return []Code{
		{
			ID: CutsOffAPIServer, Severity: Warning, Title: "a pod refuses the API server's calls to a webhook or an APIService",
			Meaning: "The API server has no identity in the mesh. An enforced AccessPolicy, a default of deny or strict mode refuses its new connections, so admission, conversion or the aggregated API fails. The finding is only information if the result depends on CIDRs or on an unknown port number.",
			Fix:     "List the Service's target port in the plaintextPorts of an AccessPolicy for the pods.",
		},
		{
			ID: CutsOffScraper, Severity: Warning, Title: "a pod refuses the scrapes of Prometheus",
			Meaning: "A ServiceMonitor, a PodMonitor or the annotation prometheus.io/scrape names a port that refuses the scraper, now or once its policies are enforced. The scraper counts as outside the mesh, unless the input has pods with the image prometheus or vmagent and all of them are in the mesh.",
			Fix:     "List the port in the plaintextPorts of an AccessPolicy for the pods. For a scraper in the mesh, add an Allow rule.",
		},
		{
			ID: CutsOffService, Severity: Warning, Title: "a pod refuses the clients of a LoadBalancer or NodePort Service",
			Meaning: "Clients outside the cluster have no identity. An enforced AccessPolicy, a default of deny or strict mode refuses them, and the load balancer's health checks too.",
			Fix:     "List the Service's target port in the plaintextPorts of an AccessPolicy for the pods, or expose the Service through a Gateway.",
		},
		{
			ID: DenyRefusesPlaintext, Severity: Warning, Title: "a policy with only Deny rules also refuses plaintext",
			Meaning: "Every enforced AccessPolicy makes its pods strict. They then refuse callers outside the mesh on all ports, including those that no rule lists.",
			Fix:     "List the ports of those callers in plaintextPorts. If there are none, label the namespace aether.io/mtls=strict.",
		},
		{
			ID: PlaintextClosed, Severity: Error, Title: "an entry of plaintextPorts opens nothing",
			Meaning: "No rule can check plaintext, so a port stays closed if a Deny rule or a rule for requests applies to it, or if another policy of the pod is invalid. The Helm value mesh.allowPlaintextPorts can also forbid the field. The finding is a warning if the input has none of the pods.",
			Fix:     "Limit the rule named in the message to other ports, or serve the callers without an identity on a separate port.",
		},
		{
			ID: PlaintextBypass, Severity: Warning, Title: "a denied caller may reach a plaintext port",
			Meaning: "A Deny rule names callers of a port that plaintextPorts opens to some CIDRs. A denied pod with an address in those CIDRs reaches the port if it leaves the mesh.",
			Fix:     "Make sure that the CIDRs exclude the denied pods. To remove the finding, limit the Deny rule to other ports.",
		},
		{
			ID: PolicySelectsNoPod, Severity: Warning, Title: "an AccessPolicy or EgressPolicy selects no pod",
			Meaning: "The selector matches no pod of the cluster, or no workload in the files. Files are checked only if they have a workload of the policy's namespace.",
			Fix:     "Correct spec.podSelector. Ignore the finding if the pods do not run at the moment, or if other files define them.",
		},
	}
}
