package check

import (
	"maps"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"

	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
)

// permission is one verb on one resource.
type permission struct {
	account   string // a ServiceAccount of the release namespace; empty for the user
	namespace string // empty for the whole cluster
	verb      string
	resource  string // RESOURCE[.GROUP][/SUBRESOURCE]
	name      string // empty for all objects
}

func (p permission) attributes() *authorizationv1.ResourceAttributes {
	qualified, subresource, _ := strings.Cut(p.resource, "/")
	resource, group, _ := strings.Cut(qualified, ".")
	return &authorizationv1.ResourceAttributes{Namespace: p.namespace, Verb: p.verb, Group: group, Resource: resource, Subresource: subresource, Name: p.name}
}

// rules builds a list of permissions for one account and namespace.
type rules struct {
	account, namespace string
	list               []permission
}

// allow adds each of the verbs on each of the resources, both separated by spaces. A resource may end in :NAME.
func (r *rules) allow(verbs, resources string) {
	for named := range strings.FieldsSeq(resources) {
		resource, name, _ := strings.Cut(named, ":")
		for verb := range strings.FieldsSeq(verbs) {
			r.list = append(r.list, permission{r.account, r.namespace, verb, resource, name})
		}
	}
}

// releasePermissions lists the permissions that a release uses. A test compares them with the chart.
func releasePermissions(s settings) []permission {
	scope := ""
	if s.watched != nil {
		scope = s.namespace
	}
	out := slices.Concat(clusterPermissions(s), ownNamespacePermissions(s), watchedPermissions(s, scope))
	// The watched namespaces bind the same ClusterRoles, so one permission stands for each binding.
	for _, namespace := range slice.Filter(s.watched, func(n string) bool { return n != s.namespace }) {
		out = append(out, permission{s.account, namespace, "list", "gateways.gateway.networking.k8s.io", ""})
		if s.mesh {
			out = append(out, permission{svid.RegistrarAccount, namespace, "list", "pods", ""})
		}
	}
	return out
}

func clusterPermissions(s settings) []permission {
	r := rules{account: s.account}
	class := ""
	if s.watched != nil {
		class = ":" + s.class
	}
	r.allow("create", "tokenreviews.authentication.k8s.io subjectaccessreviews.authorization.k8s.io")
	r.allow("list watch", "namespaces customresourcedefinitions.apiextensions.k8s.io")
	r.allow("list watch patch", "gatewayclasses.gateway.networking.k8s.io"+class)
	r.allow("update", "gatewayclasses.gateway.networking.k8s.io/status"+class)
	r.allow("list", "leases.coordination.k8s.io")
	if !s.legacy {
		r.allow("list", "clusterrolebindings.rbac.authorization.k8s.io")
	}
	if !s.withoutIngress {
		r.allow("list watch", "ingressclasses.networking.k8s.io")
	}
	if s.patchesWebhook {
		r.allow("list watch patch", "validatingwebhookconfigurations.admissionregistration.k8s.io:"+s.webhookConfiguration())
	}
	if s.mesh && !s.firstMesh {
		r.allow("get", "nodes")
	}
	if s.mesh {
		r.account = svid.RegistrarAccount
		r.allow("list watch", "nodes")
	}
	return r.list
}

func ownNamespacePermissions(s settings) []permission {
	r := rules{account: s.account, namespace: s.namespace}
	r.allow("create update delete", "leases.coordination.k8s.io")
	r.allow("get", "leases.coordination.k8s.io:aether-controller deployments.apps:"+controllerDeployment)
	r.allow("create patch delete", "configmaps:aether-last-good configmaps:aether-quarantine")
	r.allow("create patch", "configmaps:"+s.release+"-mesh-config")
	if !s.dedicated {
		r.allow("create patch", "configmaps:"+cakube.BundleName)
		r.allow("create patch delete", "services")
	}
	if s.mesh && !s.firstMesh {
		r.allow("get", "daemonsets.apps:"+agentDaemonSet)
	}
	if s.detachesAgents {
		r.allow("patch delete", "pods")
	}
	if s.seeds {
		r.allow("create", "meshconfigs.config.aether.io")
		r.allow("create patch", "configmaps:"+s.release+"-seeded")
	}
	if !s.externalCA {
		r.allow("create", "secrets")
	}
	if !s.legacy {
		r.allow("delete", "configmaps:"+cakube.BundleName)
	}
	if !s.legacy && !s.externalCA {
		r.allow("update", "secrets:"+s.caSecretName)
	}
	return r.list
}

func watchedPermissions(s settings, namespace string) []permission {
	r := rules{account: s.account, namespace: namespace}
	for _, d := range routing.Kinds() {
		if s.legacy && (d.IsRoute() && d.Optional || routing.IsRoutePolicy(d.Kind) || d.SelectsPods()) { // the released version does not read them
			continue
		}
		if s.withoutIngress && (d.Kind == object.Ingress || d.Kind == object.IngressParameters || d.Kind == object.EgressPolicy) {
			continue
		}
		resource := d.Resource.GroupResource().String()
		if d.Kind.Namespaced() {
			r.allow("list watch", resource)
		}
		if d.HasStatus() && d.Kind.Namespaced() {
			r.allow("update", resource+"/status")
		}
	}
	r.allow("get", "secrets configmaps")
	r.allow("get list watch", "pods")
	r.allow("create patch", "events.events.k8s.io")
	if !s.legacy {
		r.allow("create patch", "events")
	}
	if s.dedicated {
		r.allow("create patch delete", "services configmaps:"+cakube.BundleName)
		r.allow("list watch create patch delete", "deployments.apps serviceaccounts poddisruptionbudgets.policy horizontalpodautoscalers.autoscaling")
		r.allow("get", "deployments.apps replicasets.apps")
		r.allow("update", "gateways.gateway.networking.k8s.io/finalizers")
	}
	if s.mesh {
		r.allow("patch", "pods/status")
		r.account = svid.RegistrarAccount
		r.allow("list watch", "services pods endpointslices.discovery.k8s.io")
		if !s.firstMesh {
			r.allow("list watch", "referencegrants.gateway.networking.k8s.io")
		}
	}
	return r.list
}

// installerPermissions lists the permissions that Helm needs to install the charts with their default values.
func installerPermissions(f *facts) []permission {
	cluster, own := rules{}, rules{namespace: f.namespace}
	cluster.allow("get create", "clusterroles.rbac.authorization.k8s.io clusterrolebindings.rbac.authorization.k8s.io "+
		"validatingwebhookconfigurations.admissionregistration.k8s.io gatewayclasses.gateway.networking.k8s.io")
	if f.crds.err == nil && slices.ContainsFunc(customKinds(), func(d object.Descriptor) bool { return !d.Optional && f.crds.value[crdName(d)] == nil }) {
		cluster.allow("create", "customresourcedefinitions.apiextensions.k8s.io")
	}
	if f.namespaces.err == nil && f.findNamespace(f.namespace) == nil {
		cluster.allow("create", "namespaces")
	}
	own.allow("get create", "secrets configmaps services serviceaccounts deployments.apps poddisruptionbudgets.policy "+
		"roles.rbac.authorization.k8s.io rolebindings.rbac.authorization.k8s.io meshconfigs.config.aether.io")
	if f.mesh {
		cluster.allow("list", "daemonsets.apps")
		own.allow("get create", "daemonsets.apps")
	}
	for _, namespace := range f.watched {
		own.list = append(own.list, permission{namespace: namespace, verb: "create", resource: "rolebindings.rbac.authorization.k8s.io"})
	}
	return append(cluster.list, own.list...)
}

// grantPermissions lists the permissions that let a user grant permissions that the user does not hold.
func grantPermissions(namespace string) []permission {
	cluster, own := rules{}, rules{namespace: namespace}
	cluster.allow("escalate bind", "clusterroles.rbac.authorization.k8s.io")
	own.allow("escalate bind", "roles.rbac.authorization.k8s.io")
	return append(cluster.list, own.list...)
}

// describe formats permissions as in "list/watch pods cluster-wide", one entry for each resource and namespace.
func describe(list []permission) string {
	verbs := map[string][]string{}
	for _, p := range list {
		target := strings.TrimSpace(p.resource+" "+p.name) + " in namespace " + p.namespace
		if p.namespace == "" {
			target = strings.TrimSpace(p.resource+" "+p.name) + " cluster-wide"
		}
		if !slices.Contains(verbs[target], p.verb) {
			verbs[target] = append(verbs[target], p.verb)
		}
	}
	var out []string
	for _, target := range slices.Sorted(maps.Keys(verbs)) {
		out = append(out, strings.Join(verbs[target], "/")+" "+target)
	}
	return some(out)
}

func (f *facts) findNamespace(name string) *corev1.Namespace {
	if n := slices.IndexFunc(f.namespaces.value, func(n corev1.Namespace) bool { return n.Name == name }); n >= 0 {
		return &f.namespaces.value[n]
	}
	return nil
}

// absentNamespace reports whether a namespace is known not to exist.
func (f *facts) absentNamespace(name string) bool {
	return name != "" && f.namespaces.err == nil && f.findNamespace(name) == nil
}

func checkRBAC(f *facts, v *verdict) {
	v.known(f.missing.err)
	for _, account := range []string{f.account, svid.RegistrarAccount} {
		missing := slice.Filter(f.missing.value, func(p permission) bool { return p.account == account && !f.absentNamespace(p.namespace) })
		if len(missing) > 0 {
			v.fail("%s may not %s", f.qualified("ServiceAccount", account), describe(missing)).fix("%s to restore its roles and bindings", f.reapply())
		}
	}
	for _, namespace := range slice.Filter(f.watched, f.absentNamespace) {
		v.warn("is in watchNamespaces but does not exist").about("Namespace "+namespace).
			fix("remove it from watchNamespaces, or create it and %s", f.reapply())
	}
	v.ok("%s has the permissions that this installation needs", f.qualified("ServiceAccount", f.account))
}

func checkInstaller(f *facts, v *verdict) {
	if v.known(f.missing.err); len(f.missing.value) > 0 {
		v.fail("you may not %s", describe(f.missing.value)).
			fix("install as a cluster administrator; Kubernetes lets you grant the controller only the permissions that you hold")
	}
	v.ok("you may create the chart's objects and grant its permissions")
}
