package code

import "aether.io/aether/internal/model/object"

// Mesh codes that the analyzer refers to by name.
const (
	NoServicePort    ID = "AET2201"
	PortBecomesHTTP  ID = "AET2206"
	HostnamesIgnored ID = "AET2207"
	MeshLabel        ID = "AET2208"
	ReservedPort     ID = "AET2209"
	UnknownHTTPMode  ID = "AET2210"
)

// mesh returns the codes for routes attached to Services, and for the labels and ports of the mesh.
func mesh() []Code {
	const (
		accepted = "Accepted"
		softened = " The finding is a warning unless the cluster runs the mesh or a Namespace in the input joins it, because the route may be meant for another mesh."
	)
	route := object.HTTPRoute
	return []Code{
		{
			ID: NoServicePort, Severity: Error, Title: "a route's parent Service or port does not exist",
			Meaning: "The Service in the parentRef does not exist, or none of its TCP ports matches port and sectionName. The route is not served on that parent." + softened,
			Fix:     "Correct the name, namespace, port or sectionName in the parentRef. sectionName is the name of a Service port.",
		},
		{
			ID: "AET2202", Severity: Error, Title: "a route's parent Service has no cluster IP",
			Meaning: "The mesh selects routes by cluster IP and port. Clients of a headless or ExternalName Service connect to other addresses, so the route is not served." + softened,
			Fix:     "Attach the route to a Service that has a cluster IP. A headless Service can still be a backend.",
			From:    []Condition{{route, accepted, "NoClusterIP"}},
		},
		{
			ID: "AET2203", Severity: Error, Title: "a route selects no Service port that declares HTTP",
			Meaning: "The mesh never infers a protocol from traffic. It handles a port as TCP unless the port declares HTTP, so the route is not served." + softened,
			Fix:     "Set appProtocol: http on the Service port, or start its name with http or grpc. A route in the Service's namespace can instead set port in its parentRef.",
			From:    []Condition{{route, accepted, "PortNotHTTP"}},
		},
		{
			ID: "AET2204", Severity: Error, Title: "a consumer route or its parent is outside the mesh",
			Meaning: "A route in another namespace than its parent Service applies only to the callers in its own namespace. Both namespaces must be in the mesh, and the Service must have a selector." + softened,
			Fix:     "Label both namespaces aether.io/managed=true, or move the route to the Service's namespace to apply it to all callers.",
			From:    []Condition{{route, accepted, "NamespaceNotManaged"}, {route, accepted, "ServiceNotMeshed"}},
		},
		{
			ID: "AET2205", Severity: Error, Title: "an HTTPRoute and a GRPCRoute share a Service port",
			Meaning: "Among the routes of one namespace, only one kind can serve a Service port. The GRPCRoute wins, whichever is older. The HTTPRoute serves none of its ports through that parentRef." + softened,
			Fix:     "Set port in both parentRefs, because a parentRef without it selects every HTTP and gRPC port. To serve HTTP and gRPC on one port, use an HTTPRoute for both.",
			From:    []Condition{{route, accepted, "Conflicted"}},
		},
		{
			ID: PortBecomesHTTP, Severity: Warning, Title: "a route names a Service port that does not declare HTTP",
			Meaning: "The mesh handles the port as HTTP for every caller while the route exists. Callers that use TLS or another protocol on the port fail.",
			Fix:     "If the port serves plaintext HTTP or gRPC, set its appProtocol to http or grpc. Otherwise correct port in the parentRef.",
		},
		{
			ID: HostnamesIgnored, Severity: Info, Title: "a route with only Service parents has hostnames",
			Meaning: "The mesh selects routes by cluster IP and port, and ignores hostnames. The route applies whatever the Host header is.",
			Fix:     "Remove hostnames. To limit a rule to one host, add a header match for Host.",
		},
		{
			ID: MeshLabel, Severity: Warning, Title: "a mesh label of a Namespace has an unknown value or no effect",
			Meaning: "A namespace is in the mesh only if aether.io/managed is exactly \"true\". In such a namespace, every value of aether.io/mtls other than permissive counts as strict. In other namespaces, aether.io/mtls has no effect.",
			Fix:     "Set aether.io/managed to \"true\" or \"false\", and aether.io/mtls to strict or permissive.",
		},
		{
			ID: ReservedPort, Severity: Warning, Title: "a container or Service uses a port that the mesh reserves",
			Meaning: "The mesh listens in every meshed pod, and reserves the TCP ports 18001 to 18004, 18008, 18011 to 18014, 18018, 18021 to 18024 and 18028. An application cannot serve on them. The check covers container ports and the target ports of Services with a selector, in namespaces that are or may be in the mesh.",
			Fix:     "Move the application to another port, or keep its pods out of the mesh with the label aether.io/managed=false. A Service can keep its port if its targetPort differs.",
		},
		{
			ID: UnknownHTTPMode, Severity: Warning, Title: "the label aether.io/http has an unknown value",
			Meaning: "On a Namespace or a Service, every value of aether.io/http other than on-demand counts as declared. The mesh then handles each port that declares HTTP as HTTP.",
			Fix:     "Set aether.io/http to declared or on-demand, or remove the label to inherit the mode.",
		},
	}
}
