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
	NoEffect        ID = "AET0009"
	Pasted          ID = "AET0011"
	EmptyField      ID = "AET0012"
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
			Meaning: "The field is dropped and has no effect. Usually it is misspelled or nested at the wrong level. Fields of the Gateway API's experimental channel also count as unknown, except for retry and sessionPersistence. Core objects and GatewayParameters with unknown fields are rejected entirely.",
			Fix:     "Correct the spelling as the message suggests, move the field, or remove it.",
		},
		{
			ID: IgnoredKind, Severity: Info, Title: "Aether ignores a document or file",
			Meaning: "Aether does not read unrelated kinds such as Deployment, or files that hold no manifest, such as Helm values. An ignored object that targets something Aether serves is reported as AET0009 instead.",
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
			Meaning: "You lack permission to list this kind in all namespaces, or its CRD is not installed. The analysis assumes that referenced objects of this kind exist and are valid. Without CustomResourceDefinitions, it cannot find the policies and routes of other implementations.",
			Fix:     "Request RBAC permission to list the kind (usually Secrets), or install the CRD.",
			Scope:   Cluster,
		},
		{
			ID: Dropped, Severity: Warning, Title: "a field of an object is discarded",
			Meaning: "The API server would accept the object but discard the field named in the message, such as the namespace of a cluster-scoped object.",
			Fix:     "Remove the field.",
		},
		{
			ID: NoEffect, Severity: Warning, Title: "an object targets something Aether serves, but has no effect",
			Meaning: "The object attaches to an Aether GatewayClass, Gateway, ListenerSet or route, or to a Service that such a route uses, but Aether does not implement it. Examples are another implementation's policies and route kinds. Requests are served as if the object did not exist, without any authentication or limit that it configures. Without --complete, a Gateway or route that is not in the input is assumed to be Aether's.",
			Fix:     "Provide the function elsewhere, for example in the application, and remove the object. Otherwise keep its target on an implementation that supports it.",
		},
		{
			ID: Pasted, Severity: Warning, Title: "a value has an invisible or typographic character",
			Meaning: "The value is valid and is used as written, including a character such as a no-break space or a curly quote. Such characters usually come from pasted text, and keep names and matches from being equal.",
			Fix:     "Retype the value. If the character is intended, write it as an escape sequence in a double-quoted string.",
		},
		{
			ID: EmptyField, Severity: Error, Title: "a field that restricts access has no value",
			Meaning: "Kubernetes treats the field as absent, so the object can allow more than intended. The usual cause is a template with an unset value. Standalone mode rejects the object. A cluster may accept it without the restriction.",
			Fix:     "Give the field a value. If the restriction is not wanted, remove the field.",
		},
		{
			ID: Uncoded, Severity: Warning, Title: "the controller would report a problem that has no specific code",
			Meaning: "The analysis runs the same routing logic as the controller. This code covers every problem that no other code matches. The message is the condition that would appear in the object's status.",
			Fix:     "Fix the problem described in the message, and report the missing code as an Aether bug.",
		},
	}
}
