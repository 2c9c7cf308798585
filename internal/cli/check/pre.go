package check

import (
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

const (
	helmNamespaceAnnotation = "meta.helm.sh/release-namespace"
	podSecurityLabel        = "pod-security.kubernetes.io/enforce"
)

// checkConflicts finds other releases and leftover objects that would block the planned release.
func checkConflicts(f *facts, v *verdict) {
	v.known(f.releases.err, f.classes.err, f.namespaces.err, f.leftovers.err)
	for _, other := range f.releases.value {
		name := "release " + other.release + " in namespace " + other.namespace
		if other.namespace == f.namespace {
			v.warn("%s is already installed", name).fix(`use helm upgrade, and run "aetherctl check" without --pre`)
			return
		}
		if shared := f.claim().Overlap(other.claim()); shared != "" {
			v.fail("%s also manages %s", name, shared).
				fix("give each release its own gatewayClass.name and watchNamespaces (docs/guides/multiple-releases.md), and pass them as --gateway-class and --watch-namespaces")
		}
		if f.mesh && other.mesh {
			v.fail("%s already runs the mesh, and a cluster can have only one", name).fix("set mesh.enabled=false in one of the releases")
		}
	}
	if len(v.findings) == 0 {
		checkPlannedClass(f, v)
	}
	if n := f.findNamespace(f.namespace); n != nil && n.DeletionTimestamp != nil {
		v.fail("Namespace %s is being deleted", n.Name).fix("wait until it is gone")
	}
	for _, name := range slice.Filter(f.watched, func(n string) bool { return n != f.namespace && f.absentNamespace(n) }) {
		v.fail("is in --watch-namespaces but does not exist").about("Namespace " + name).fix("create it, because the chart adds a RoleBinding to it")
	}
	for _, o := range f.leftovers.value {
		switch {
		case o.Name == mesh.RemovalConfigMap:
			v.warn("%s remains from an interrupted removal, and keeps all pods out of the mesh", f.qualified(o.kind, o.Name)).fix(`finish the removal with "aetherctl mesh remove"`)
		case o.Annotations[helmNamespaceAnnotation] != f.namespace:
			v.fail("remains from an earlier installation, and Helm will not adopt it").about(o.kind + " " + o.Name).
				fix("delete it, or pass --take-ownership to helm install (Helm 3.17 or newer)")
		}
	}
	v.ok("no other release or leftover object conflicts with a release in namespace %s", f.namespace)
}

func checkPlannedClass(f *facts, v *verdict) {
	switch c := f.findClass(f.class); {
	case c == nil:
	case c.Spec.ControllerName != ControllerName:
		v.fail("GatewayClass %s belongs to controller %s", c.Name, c.Spec.ControllerName).fix("choose another name in the Helm value gatewayClass.name, and pass it as --gateway-class")
	case c.DeletionTimestamp != nil:
		v.warn("GatewayClass %s is being deleted", c.Name).fix(`see "Recover a deleted GatewayClass" in docs/operations/upgrade.md`)
	case c.Annotations[helmNamespaceAnnotation] != f.namespace:
		v.warn("GatewayClass %s exists, and Helm will not adopt it", c.Name).
			fix("set gatewayClass.create=false, or pass --take-ownership to helm install (Helm 3.17 or newer)")
	}
}

func allowPrivileged(namespace string) string {
	return "kubectl label --overwrite namespace " + namespace + " " + podSecurityLabel + "=privileged"
}

func checkPodSecurity(f *facts, v *verdict) {
	if !v.known(f.namespaces.err) {
		return
	}
	const unknown = "so the cluster's default Pod Security level applies, which may reject the agents"
	switch n := f.findNamespace(f.namespace); {
	case n == nil:
		v.warn("Namespace %s does not exist yet, %s", f.namespace, unknown).fix("kubectl create namespace %s && %s", f.namespace, allowPrivileged(f.namespace))
	case n.Labels[podSecurityLabel] == "":
		v.warn("Namespace %s has no label %s, %s", n.Name, podSecurityLabel, unknown).fix("%s", allowPrivileged(n.Name))
	case n.Labels[podSecurityLabel] != "privileged":
		v.fail("Namespace %s enforces the Pod Security level %s, which rejects the agents", n.Name, n.Labels[podSecurityLabel]).fix("%s", allowPrivileged(n.Name))
	default:
		v.ok("Namespace %s allows privileged pods", n.Name)
	}
}
