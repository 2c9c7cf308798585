package code

// The codes for the objects of Envoy Gateway, Istio and Linkerd.
const (
	ProtectionLost      ID = "AET0020"
	ProtectionReplaced  ID = "AET0021"
	ProtectionUnknown   ID = "AET0022"
	GatewayClassAssumed ID = "AET0023"
	ProtectionPending   ID = "AET0024"
	AwaitsMesh          ID = "AET0025"
)

func migrations() []Code {
	return []Code{
		{
			ID: ProtectionLost, Severity: Error, Title: "Aether lacks an access check of another gateway or mesh",
			Meaning: "A policy of Envoy Gateway, Istio or Linkerd protects a route or a pod that Aether serves, or is assumed to serve. Aether does not read that policy, and none of its own policies replaces it. A public, audited or invalid policy is no replacement, and neither is another kind of check.",
			Fix:     "Convert the policy with aetherctl migrate, and apply the result. If you wrote the replacement yourself and the message names an annotation, add that annotation.",
		},
		{
			ID: ProtectionReplaced, Severity: Info, Title: "an access check of another gateway or mesh has a replacement",
			Meaning: "Aether enforces the same kind of check on the same targets, or a policy names the original in its annotation. The analysis does not compare users, keys, issuers, addresses or rules.",
			Fix:     "Convert the original again whenever it changes. Delete it once its product no longer serves the traffic.",
		},
		{
			ID: ProtectionUnknown, Severity: Warning, Title: "it is unknown whether an access check of another product is lost",
			Meaning: "A kind of Envoy Gateway, Istio or Linkerd cannot be listed, or Envoy Gateway has an extension server. A route also gets this warning if it may have come from a protected listener for many hostnames.",
			Fix:     "Run the command with permission to list that kind in all namespaces. Otherwise add the missing check, or the annotation that the message names.",
		},
		{
			ID: GatewayClassAssumed, Severity: Info, Title: "a GatewayClass of Envoy Gateway or Istio is analyzed as Aether's",
			Meaning: "No Gateway of the class has been converted or shares a route with Aether. The findings for its Gateways and routes show what would happen if you only changed their class.",
			Fix:     "Convert the Gateways with aetherctl migrate. If they stay with their controller, pass --assume-class=false.",
		},
		{
			ID: ProtectionPending, Severity: Info, Title: "an access check would be lost if its namespace joined the mesh",
			Meaning: "A policy of Istio or Linkerd protects pods whose namespace is not labeled for Aether's mesh. With that label, the finding becomes the error AET0020.",
			Fix:     "Convert the policy with aetherctl migrate, and apply the result before you label the namespace.",
		},
		{
			ID: AwaitsMesh, Severity: Info, Title: "a converted object waits for its namespace to join the mesh",
			Meaning: "The namespace still has the label or annotation of Istio or Linkerd. Once it is in neither mesh, or the original is deleted, the object is reported as having no effect.",
			Fix:     "Take the namespace out of the other mesh, and then label it aether.io/managed=true.",
		},
	}
}
