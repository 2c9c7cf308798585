// Package meshcheck finds the problems of AccessPolicies, EgressPolicies and the mesh's labels that no status reports,
// including their effects on Gateways and on callers outside the mesh. It does not modify its input.
package meshcheck

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// TrustDomain is the domain with which the policies of the input are compiled. No finding shows it.
const TrustDomain = "stand-in.invalid"

// Input describes an installation.
type Input struct {
	Written   map[object.Key]object.Object // The objects as the user wrote them. An invalid one is nil.
	Objects   map[object.Key]object.Object // The valid objects and the stubs.
	Stubs     map[object.Key]bool
	Templates []Workload // The Pods and pod templates in files.
	Pods      []Workload // The pods of a cluster.
	Callers   []Caller
	Backends  []Backend
	View      routing.View

	Disabled bool // The installation is known to have no mesh.
	// These have the meaning that they have in the analysis's Config.
	ReleaseNamespace           string
	DefaultAccess              mesh.DefaultAccess
	NoPlaintextPorts           bool
	Complete, Live, PodsListed bool
	Unlisted                   map[object.Kind]string

	// Lists reports whether the objects of a kind could be listed in a namespace.
	Lists func(kind object.Kind, namespace string) bool
	// Policies returns a new list of a namespace's policies, including the invalid ones, sorted by name.
	Policies func(kind object.Kind, namespace string) []podpolicy.Policy
	// NamespaceLabels returns nil for an unknown namespace.
	NamespaceLabels func(namespace string) map[string]string
	// OutsideMesh and MayHaveMeshedPods can both be false, if the input does not show the mesh.
	OutsideMesh, MayHaveMeshedPods func(namespace string) bool
	// JoinsMesh reports whether a pod is in the mesh if its namespace is.
	JoinsMesh func(*corev1.Pod) bool
}

func (in *Input) isUnlisted(kind object.Kind) bool {
	_, unlisted := in.Unlisted[kind]
	return unlisted
}

// Backend is a reference that makes the proxies of Gateways call a TCP port of a Service.
type Backend struct {
	From, To object.Key
	Path     string     // The field in From.
	Proxies  []key.Name // The ServiceAccounts of the proxies.
}

// Finding is a problem of a written object, or of a Namespace that the input may lack.
type Finding struct {
	Object        object.Key
	Code          code.ID
	Severity      code.Severity // Empty means the default of the code.
	Path, Message string
	Fault         condition.Fault
}

// Find returns the findings in no particular order. They can repeat.
func Find(in Input) []Finding {
	x := &checker{Input: in}
	for k := range in.Written {
		switch o := in.Objects[k].(type) {
		case *corev1.Namespace:
			x.lintNamespace(k, o)
			x.lintDefaultAccess(k, o)
			x.lintHTTPLabel(k, o.Labels)
		case *corev1.Service:
			x.lintHTTPLabel(k, o.Labels)
		case *configv1.AccessPolicy:
			x.lintAccessPolicy(k, o)
		case *configv1.EgressPolicy:
			x.lintEgressPolicy(k, o)
		}
	}
	x.lintGatewayCallers()
	x.lintOutsideServices()
	x.lintSelectedPods()
	return x.findings
}

// checker holds the state of one call to Find.
type checker struct {
	Input
	findings []Finding
}

func (x *checker) report(k object.Key, id code.ID, path, format string, args ...any) {
	x.reportAs(k, id, "", path, format, args...)
}

func (x *checker) reportAs(k object.Key, id code.ID, severity code.Severity, path, format string, args ...any) {
	x.findings = append(x.findings, Finding{Object: k, Code: id, Severity: severity, Path: path, Message: fmt.Sprintf(format, args...)})
}

// reportOutsideMesh records that an object has no effect until its namespace joins the mesh.
func (x *checker) reportOutsideMesh(k object.Key, id code.ID, path, format string, args ...any) {
	x.findings = append(x.findings, Finding{Object: k, Code: id, Path: path, Message: fmt.Sprintf(format, args...), Fault: condition.OutsideMesh})
}
