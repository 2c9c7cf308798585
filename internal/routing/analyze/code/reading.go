package code

// Codes for findings from loading manifests and cluster objects.
const (
	Unreadable      ID = "AET0001"
	SchemaViolation ID = "AET0002"
	Unknown         ID = "AET0003"
	IgnoredKind     ID = "AET0004"
	Duplicate       ID = "AET0005"
	Absent          ID = "AET0006"
	Unlisted        ID = "AET0007"
	Dropped         ID = "AET0008"
	Uncoded         ID = "AET0099"
)

func reading() []Code {
	return []Code{
		{
			ID: Unreadable, Severity: Error, Title: "a manifest file cannot be parsed",
			Meaning: "The file is not valid YAML or JSON, or one of its documents does not identify an object. The whole file is skipped, as it would be in standalone mode.",
			Fix:     "Correct the line named in the message. Each document needs apiVersion, kind and metadata.name.",
		},
		{
			ID: SchemaViolation, Severity: Error, Title: "an object fails schema validation",
			Meaning: "The object violates the schema or a validation rule of its CustomResourceDefinition. Both the API server and standalone mode reject it. Its previous version, if any, stays in effect.",
			Fix:     "Correct the field named in the message, which also describes the allowed values.",
		},
		{
			ID: Unknown, Severity: Error, Title: "an object has an unknown field",
			Meaning: "The field is dropped and has no effect. Usually it is misspelled or nested at the wrong level. Core objects and GatewayParameters with unknown fields are rejected entirely.",
			Fix:     "Correct the spelling as the message suggests, move the field, or remove it. Fields from the Gateway API's experimental channel are not supported.",
		},
		{
			ID: IgnoredKind, Severity: Info, Title: "a document has a kind that Aether ignores",
			Meaning: "Aether does not read unrelated kinds such as Deployment. It also does not serve route kinds other than HTTPRoute and GRPCRoute.",
			Fix:     "No action is needed, unless you expected Aether to serve the object.",
		},
		{
			ID: Duplicate, Severity: Error, Title: "an object is defined twice",
			Meaning: "Two documents have the same kind, namespace and name. The analysis uses the first. In a cluster, the one applied last would win.",
			Fix:     "Remove one document, or change its name or namespace.",
		},
		{
			ID: Absent, Severity: Info, Title: "a referenced object is not in the analyzed input",
			Meaning: "The object may exist in the cluster or in other files. The analysis assumes that it exists, is valid, and has a ReferenceGrant if it is in another namespace. With --complete, a missing object is an error instead.",
			Fix:     "Include the file that defines the object, or analyze the cluster with -A. If the object exists nowhere, check the name in the reference.",
		},
		{
			ID: Unlisted, Severity: Info, Title: "a kind cannot be listed on the cluster",
			Meaning: "You lack permission to list this kind in all namespaces, or its CRD is not installed. The analysis assumes that referenced objects of this kind exist and are valid.",
			Fix:     "Request RBAC permission to list the kind (usually Secrets), or install the CRD.",
			Scope:   Cluster,
		},
		{
			ID: Dropped, Severity: Warning, Title: "a field of an object is discarded",
			Meaning: "The API server would accept the object but discard the field named in the message, such as the namespace of a cluster-scoped object.",
			Fix:     "Remove the field.",
		},
		{
			ID: Uncoded, Severity: Warning, Title: "the controller would report a problem that has no specific code",
			Meaning: "The analysis runs the same routing logic as the controller. This code covers every problem that no other code matches. The message is the condition that would appear in the object's status.",
			Fix:     "Fix the problem described in the message, and report the missing code as an Aether bug.",
		},
	}
}
