package code

import "aether.io/aether/internal/model/object"

// AccessPolicy codes that the analyzer refers to by name.
const (
	AccessNoEffect     ID = "AET3202"
	AccessCallerNoMesh ID = "AET3203"
	AccessServicePort  ID = "AET3204"
	AccessGateway      ID = "AET3205"
)

// accessPolicies returns the codes for AccessPolicies.
func accessPolicies() []Code {
	return []Code{
		{
			ID: "AET3201", Severity: Error, Title: "an AccessPolicy is invalid",
			Meaning: "The policy passed the CRD's validation, but its selector or one of its rules is invalid. It allows no caller, and still isolates every pod that matches the valid terms of its selector.",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{object.AccessPolicy, "Accepted", ""}},
		},
		{
			ID: AccessNoEffect, Severity: Error, Title: "an AccessPolicy protects no pod",
			Meaning: "The mesh is disabled, or the policy's namespace is not in the mesh. The selected pods accept every caller.",
			Fix:     "Set the Helm value mesh.enabled=true, and label the namespace aether.io/managed=true.",
		},
		{
			ID: AccessCallerNoMesh, Severity: Warning, Title: "an AccessPolicy allows a namespace that is not in the mesh",
			Meaning: "Pods outside the mesh have no identity and send plaintext, which a selected pod refuses. The entry allows none of them.",
			Fix:     "Label the caller's namespace aether.io/managed=true, or remove the entry. Ignore the finding if the namespace is in the mesh in another cluster.",
		},
		{
			ID: AccessServicePort, Severity: Warning, Title: "an AccessPolicy lists a Service port instead of its target port",
			Meaning: "The ports of a rule are those of the pod. A Service of the selected pods forwards the listed port to another one, which the rule does not allow.",
			Fix:     "List the Service's targetPort.",
		},
		{
			ID: AccessGateway, Severity: Warning, Title: "no AccessPolicy allows a Gateway to call its backend",
			Meaning: "A route sends a Gateway's requests to pods that an AccessPolicy selects, but no policy of that namespace allows the Gateway's proxies. The requests get 403.",
			Fix:     "Add the namespace and ServiceAccount named in the message to a rule. All shared Gateways have the same ServiceAccount.",
		},
	}
}
