package code

// Codes for the causes of failing requests.
const (
	BackendNotFound ID = "AET2101"
	NoEndpoints     ID = "AET2106"
	SuspectPort     ID = "AET2140"
	Partial         ID = "AET2141"
	UnreadyService  ID = "AET2142"
	IngressBackend  ID = "AET2306"
)

func namespaceChecks() []Code {
	return []Code{
		{
			ID: SuspectPort, Severity: Info, Title: "a backend's pods do not declare its targetPort",
			Meaning: "Requests get 503 if the pods do not listen on that port. This is a guess, because a container can listen on a port that it does not declare. The check runs only with -n.",
			Fix:     "Correct the Service's targetPort or selector, or declare the port in the container.",
			Scope:   Cluster,
		},
		{
			ID: Partial, Severity: Info, Title: "only one namespace can be read",
			Meaning: "Your RBAC permissions cover only the namespace of -n. For references to other objects, the analysis relies on the status that the controller wrote, or assumes that they are valid. It cannot find conflicts with other namespaces, or expired certificates without access to Secrets.",
			Fix:     "For a complete result, ask a cluster administrator to run the same command.",
			Scope:   Cluster,
		},
		{
			ID: UnreadyService, Severity: Warning, Title: "a Service in the mesh has no ready endpoint",
			Meaning: "The node refuses calls to the Service before a proxy can count them, so it is unknown whether it has callers.",
			Fix:     "Start or repair its pods, correct its selector, or delete the Service if nothing calls it.",
			Scope:   Cluster,
		},
	}
}
