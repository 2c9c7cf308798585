package code

import "aether.io/aether/internal/model/object"

// AccessPolicy and EgressPolicy codes that the analyzer refers to by name.
const (
	AccessInvalid        ID = "AET3201"
	AccessNoEffect       ID = "AET3202"
	AccessCallerNoMesh   ID = "AET3203"
	AccessServicePort    ID = "AET3204"
	AccessGateway        ID = "AET3205"
	UnknownDefaultAccess ID = "AET3206"
	AccessNotHTTP        ID = "AET3207"
	AccessShadowed       ID = "AET3208"
	AccessRollback       ID = "AET3209"
)

// accessPolicies returns the codes for AccessPolicies and EgressPolicies.
func accessPolicies() []Code {
	return []Code{
		{
			ID: AccessInvalid, Severity: Error, Title: "an AccessPolicy or EgressPolicy is invalid",
			Meaning: "The policy passed the CRD's validation, but its selector or one of its rules is invalid. It allows nothing, and still restricts every pod that matches the valid terms of its selector, even in audit mode.",
			Fix:     "Correct the field named in the message.",
			From:    []Condition{{object.AccessPolicy, "Accepted", ""}, {object.EgressPolicy, "Accepted", ""}},
		},
		{
			ID: AccessNoEffect, Severity: Error, Title: "an AccessPolicy or EgressPolicy protects no pod",
			Meaning: "The mesh is disabled, or the policy's namespace is not in the mesh. The selected pods accept every caller, or reach every destination.",
			Fix:     "Set the Helm value mesh.enabled=true, and label the namespace aether.io/managed=true.",
		},
		{
			ID: AccessCallerNoMesh, Severity: Warning, Title: "an AccessPolicy allows a namespace that is not in the mesh",
			Meaning: "Pods outside the mesh have no identity and send plaintext, which a pod with an enforced policy refuses. The entry allows none of them.",
			Fix:     "Label the caller's namespace aether.io/managed=true, or remove the entry. Ignore the finding if the namespace is in the mesh in another cluster.",
		},
		{
			ID: AccessServicePort, Severity: Warning, Title: "an AccessPolicy lists a Service port instead of its target port",
			Meaning: "The ports of a rule are those of the pod. A Service of the selected pods forwards the listed port to another one, which the rule does not match.",
			Fix:     "List the Service's targetPort.",
		},
		{
			ID: AccessGateway, Severity: Warning, Title: "no AccessPolicy allows a Gateway to call its backend",
			Meaning: "A route sends a Gateway's requests to pods that an AccessPolicy or a default of deny restricts. No enforced policy of that namespace allows the Gateway's proxies, or a Deny rule matches all their calls. The requests get 403. In audit mode they still pass, and the finding is only information.",
			Fix:     "Add the namespace and ServiceAccount named in the message to an Allow rule, or narrow the Deny rule. All shared Gateways have the same ServiceAccount.",
		},
		{
			ID: UnknownDefaultAccess, Severity: Warning, Title: "the label aether.io/default-access has an unknown value",
			Meaning: "An unknown value counts as deny. Meshed pods of the namespace refuse every call, unless an AccessPolicy lists their allowed calls.",
			Fix:     "Set the label to allow, audit or deny.",
		},
		{
			ID: AccessNotHTTP, Severity: Warning, Title: "a rule with http or grpc lists a TCP or TLS port",
			Meaning: "The mesh parses the ports of such a rule as HTTP, even in audit mode, which breaks other plaintext protocols. It cannot read the requests in a TLS connection.",
			Fix:     "Move the port to a rule without http and grpc. If the port serves plaintext HTTP, correct its name or appProtocol in the Service.",
		},
		{
			ID: AccessShadowed, Severity: Warning, Title: "a Deny rule matches every call of an Allow rule",
			Meaning: "Deny takes precedence, whatever the order of the rules, so the Allow rule allows nothing.",
			Fix:     "Narrow or remove the Deny rule. A policy with an Allow rule already denies the calls that no rule allows.",
		},
		{
			ID: AccessRollback, Severity: Info, Title: "a rollback to 0.2.0 would lift a Deny rule",
			Meaning: "A policy in the short form allow may select the same pods, and allows calls that the Deny rule matches. Aether 0.2.0 applies the short form but knows no Deny rules, so it would allow those calls.",
			Fix:     "Rewrite the other policy with rules and action: Allow. Aether 0.2.0 then allows none of its calls.",
		},
	}
}
