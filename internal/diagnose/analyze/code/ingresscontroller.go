package code

// Codes for the controllers of ingress-nginx.
const (
	ControllerVerdict   ID = "AET2330"
	ControllerDiffers   ID = "AET2331"
	ControllerConverted ID = "AET2332"
	ControllerUnknown   ID = "AET2333"
)

func ingressControllers() []Code {
	return []Code{
		{
			ID: ControllerVerdict, Severity: Info, Title: "the verdict for a controller of ingress-nginx",
			Meaning: "A controller is unsupported if its ConfigMap has a restriction that cannot be converted. It is unknown if the input does not show all its settings, and different if one is not converted. Otherwise it is identical once you apply the result of aetherctl migrate. The message counts the findings. In JSON, the field controller holds the word. This entry never changes the exit status.",
			Fix:     "Resolve the findings for the controller's workload, ConfigMaps and Service.",
		},
		{
			ID: ControllerDiffers, Severity: Warning, Title: "a setting of ingress-nginx is not converted",
			Meaning: "A flag, a ConfigMap key, a port or a setting of the controller's Service has no equivalent, or needs a manual step. It can affect all Ingresses of the controller.",
			Fix:     "Check whether clients or backends depend on the setting, and take the step that the message names.",
		},
		{
			ID: ControllerConverted, Severity: Info, Title: "a setting of ingress-nginx needs more than an IngressClass",
			Meaning: "The default certificate, a TCP or UDP service, or a setting of the controller's Service is kept only if the Gateway gets it.",
			Fix:     "Run aetherctl migrate, which prints the objects or the steps.",
		},
		{
			ID: ControllerUnknown, Severity: Info, Title: "a setting of ingress-nginx is unknown",
			Meaning: "The input lacks a part of the installation, or the controller has a flag that cannot be read. The setting was not checked, and the verdict of the controller is not identical.",
			Fix:     "Add the controller's Deployment or DaemonSet, ConfigMaps, Service and IngressClass to the input, or get permission to list them.",
		},
	}
}
