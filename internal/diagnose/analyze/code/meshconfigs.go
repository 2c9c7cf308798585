package code

// Codes for MeshConfig findings.
const (
	MeshUnknown   ID = "AET4001"
	MeshInvalid   ID = "AET4002"
	MeshName      ID = "AET4003"
	MeshNoEffect  ID = "AET4004"
	MeshNoGateway ID = "AET4005"
)

func meshConfigs() []Code {
	return []Code{
		{
			ID: MeshUnknown, Severity: Error, Title: "a MeshConfig has an unknown field",
			Meaning: "The field has no effect. The object is still accepted, so that an older Aether version can read objects written for a newer one. The UnknownFields condition lists the field, and applying the object returns a warning.",
			Fix:     "Correct the spelling as the message suggests, or remove the field. If it is meant for a newer Aether version, use --ignore AET4001 until you upgrade.",
		},
		{
			ID: MeshInvalid, Severity: Error, Title: "a MeshConfig value is out of range or has the wrong type",
			Meaning: "The whole object is rejected. Its previous version stays in effect, so a typo never resets settings to their defaults.",
			Fix:     "Correct the value. The valid ranges are listed in docs/reference/configuration.md.",
		},
		{
			ID: MeshName, Severity: Error, Title: "a MeshConfig is not named default",
			Meaning: "A namespace can have one MeshConfig, which must be named default. An object with another name would have no effect, so it is rejected at admission.",
			Fix:     "Rename the MeshConfig to default, and create it in the namespace that it should apply to.",
		},
		{
			ID: MeshNoEffect, Severity: Warning, Title: "a MeshConfig setting has no effect",
			Meaning: "The setting depends on another one that is disabled, either in this MeshConfig or by inheritance. For example, a trace sample rate requires tracing, and tracing requires a collector. The setting takes effect once its dependency is enabled.",
			Fix:     "Enable the dependency, or remove the setting. To see inherited values, run aetherctl config get NAMESPACE --effective.",
		},
		{
			ID: MeshNoGateway, Severity: Info, Title: "a MeshConfig is in a namespace without a Gateway",
			Meaning: "This MeshConfig affects no proxy. Proxies use the MeshConfig in the Gateway's namespace, not in the namespaces of routes or backends. The exception is the MeshConfig in the release namespace, which all namespaces inherit from. Pods in the mesh use the MeshConfig in their own namespace.",
			Fix:     "Move the MeshConfig to the namespace of the Gateway that it should apply to.",
		},
	}
}
