//go:build cluster

// Package chart_test renders the Helm charts and tests install, upgrade, rollback and uninstall under
// traffic.
package chart_test

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/envoycache"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/cluster/supervise"
	"aether.io/aether/test/framework/chartgolden"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/patch"
)

var update = flag.Bool("update", false, "rewrite the goldens")

// helm runs Helm and returns its standard output, or its standard error if it fails.
func helm(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cache, err := build.Cache()
	if err != nil {
		t.Fatal(err)
	}
	program, err := build.Helm("../../..").Find(cache)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	home := t.TempDir()
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, supervise.LessGC)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stderr.String(), err
	}
	return stdout.String(), nil
}

func render(t *testing.T, args ...string) string {
	t.Helper()
	out, err := helm(t, append([]string{"template", "aether", "../../../charts/aether", "--namespace", "aether-system"}, args...)...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// generated matches the certificates and keys that Helm generates on each render.
var generated = regexp.MustCompile(`((?:ca\.crt|tls\.crt|tls\.key|caBundle):) [A-Za-z0-9+/]{200,}=*`)

func nonBlankLines(rendering string) []string { return patch.Texts(chartgolden.Lines(rendering)) }

// baseOf returns the full rendering from which that of a values file is stored as differences.
func baseOf(t *testing.T, input string) string {
	t.Helper()
	var values struct{ Mesh struct{ Enabled bool } }
	must.NoError(t, yaml.Unmarshal(must.Get(os.ReadFile(input))(t), &values))
	if values.Mesh.Enabled {
		return "mesh" + chartgolden.Full
	}
	return "default" + chartgolden.Full
}

func TestGoldens(t *testing.T) {
	const in = ".values.yaml"
	inputs, err := filepath.Glob("testdata/*" + in)
	if err != nil || len(inputs) == 0 {
		t.Fatalf("inputs %v, %v", inputs, err)
	}
	var wanted []string
	full := []string{"testdata/default" + in, "testdata/mesh" + in}
	for _, input := range slice.AppendNew(full, inputs...) { // an update writes the bases first
		out := chartgolden.Diff
		if slices.Contains(full, input) {
			out = chartgolden.Full
		}
		golden := strings.TrimSuffix(input, in) + out
		wanted = append(wanted, golden)
		t.Run(filepath.Base(input), func(t *testing.T) {
			got := generated.ReplaceAllString(render(t, "--values", input), "$1 MADE")
			if *update {
				must.NoError(t, chartgolden.Write(golden, baseOf(t, input), got))
			}
			want, err := chartgolden.Read(golden)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(nonBlankLines(want), nonBlankLines(got)); diff != "" {
				t.Errorf("-want +got (go test -tags cluster ./test/e2e/chart -run Goldens -update):\n%s", diff)
			}
		})
	}
	there, err := filepath.Glob("testdata/*.golden.*")
	if err != nil {
		t.Fatal(err)
	}
	for _, golden := range there {
		switch {
		case slices.Contains(wanted, golden):
		case *update:
			if err := os.Remove(golden); err != nil {
				t.Error(err)
			}
		default:
			t.Errorf("%s has no input", golden)
		}
	}
}

// Invalid values fail at render time with a message that names the value.
func TestInvalidValuesAreRejected(t *testing.T) {
	for value, message := range map[string]string{
		"ingress.dialect=nginx":                              "at '/ingress/dialect'",
		"ingress.defaultAnnotations.ssl-redirect=false":      "at '/ingress/defaultAnnotations/ssl-redirect': got boolean, want string",
		"ingress.enabled=true,ingress.commonSnippet=x":       "ingress.commonSnippet has no effect in the dialect Standard",
		"discovry.port=1":                                    "'discovry' not allowed",
		"discovery.prt=1":                                    "at '/discovery': additional properties 'prt' not allowed",
		"discovery.port=high":                                "at '/discovery/port': got string, want integer",
		"mesh.registrar.backend=consul":                      "at '/mesh/registrar/backend'",
		"mesh.registrar.etcd.endpoints={http://etcd:2379}":   "at '/mesh/registrar/etcd/endpoints/0'",
		"mesh.enabled=true,mesh.registrar.backend=etcd":      "set mesh.registrar.etcd.endpoints",
		"discovery.port=80":                                  "at '/discovery/port'",
		"discovery.port=8080":                                "discovery.port 8080 is already used by the controller: choose a port other than 8080, 8082, 8083 and 9443",
		"discovery.port=9443":                                "discovery.port 9443 is already used by the controller: choose a port other than 8080, 8082, 8083 and 9443",
		"discovery.port=50052":                               "both 50052",
		"webhook.certificate=cert-manager":                   "at '/webhook/certificate'",
		"discovery.ca.mode=manual":                           "at '/discovery/ca/mode'",
		"discovery.ca.lifetime=10":                           "at '/discovery/ca/lifetime'",
		"discovery.svidTtl=1day":                             "at '/discovery/svidTtl'",
		"otel.endpoint=https://collector:4317":               "at '/otel/endpoint'",
		"otel.endpoint=collector:65536":                      "at '/otel/endpoint'",
		"otel.endpoint=my_collector:4317":                    "at '/otel/endpoint'",
		"otel.endpoint=Collector:4317":                       "at '/otel/endpoint'",
		"otel.tls.serverName=10.0.0.1":                       "at '/otel/tls/serverName'",
		"otel.tls.serverName=a b":                            "at '/otel/tls/serverName'",
		"otel.tls.caConfigMap=a: b":                          "at '/otel/tls/caConfigMap'",
		"otel.traceSampleRate=2":                             "at '/otel/traceSampleRate'",
		"otel.tls.enabled=yes":                               "at '/otel/tls/enabled'",
		"otel.tls.enabled=true":                              "otel.tls.enabled needs otel.endpoint",
		"otel.tls.serverName=x":                              "and otel.tls.enabled is false",
		"otel.tls.caConfigMap=x":                             "and otel.tls.enabled is false",
		"otel.logs=true":                                     "otel.logs has no effect while otel.enabled is false",
		"otel.enabled=true,otel.traceExport=true":            "otel.traceExport needs otel.endpoint",
		"otel.tls.enabled=true,otel.endpoint=10.0.0.1:4317":  "set otel.tls.serverName",
		"otel.tls.enabled=true,otel.endpoint=[fd00::1]:4317": "set otel.tls.serverName",
		"spire.trustDomain=spiffe://example.org":             "at '/spire/trustDomain'",
		"spire.adminSocket=admin.sock":                       "at '/spire/adminSocket'",
		"spire.enabled=true,mesh.enabled=true":               "spire.trustDomain is required",
		"spire.enabled=maybe":                                "at '/spire/enabled'",
		"mesh.http=ondemand":                                 "at '/mesh/http'",
		"controller.spireWorkloadSocket=/run/agent.sock":     "at '/controller/spireWorkloadSocket'",
		"images.envoy.digest=latest":                         "at '/images/envoy/digest'",
		"controller.resources.requests.cpu=much":             "at '/controller/resources/requests/cpu'",
		"controller.affinity.nodeAfinity.x=1":                "at '/controller/affinity'",
		"controller.tolerations[0].keys=x":                   "at '/controller/tolerations/0'",
		"sharedProxy.podLabels.app\\.kubernetes\\.io/name=x": "at '/sharedProxy/podLabels/app.kubernetes.io~1name'",
		"sharedProxy.drain.timeoutSeconds=5":                 "timeoutSeconds 5 is not longer than delaySeconds 5",
		"watchNamespaces=shop":                               "at '/watchNamespaces': got string, want array",
		"watchNamespaces={Shop}":                             "at '/watchNamespaces/0'",
		"watchNamespaces={shop,shop}":                        "at '/watchNamespaces'",
		"watchNamespaces={a},gatewayClass.parameters.name=x,gatewayClass.parameters.namespace=b": "gatewayClass.parameters.namespace b is not among watchNamespaces",
		"sharedProxy.autoscaling.enabled=true,sharedProxy.autoscaling.minReplicas=11":            "minReplicas 11 exceeds maxReplicas 10",
		"podSecurity.runAsUser=0":        "at '/podSecurity/runAsUser'",
		"meshConfig.seeder=argocd":       "at '/meshConfig/seeder': value must be one of 'helm', 'controller'",
		"gatewayClass.parameters.name=x": "at '/gatewayClass/parameters'",
		"mesh.enabled=yes":               "at '/mesh/enabled'",
		"mesh.cni.binDir=opt/cni/bin":    "at '/mesh/cni/binDir'",
		"mesh.probeSources={10.0.0.0/8}": "at '/mesh/probeSources/0'",
		"mesh.cni.netnsDir=netns":        "at '/mesh/cni/netnsDir'",
		"mesh.agent.drainSeconds=0":      "at '/mesh/agent/drainSeconds'",
		"mesh.agent.maxUnavailable=0":    "at '/mesh/agent/maxUnavailable'",
		"mesh.agent.hostNetwork=true":    "at '/mesh/agent': additional properties 'hostNetwork' not allowed",
		"mesh.agent.envoy.logLevel=loud": "at '/mesh/agent/envoy/logLevel'",
		"mesh.removal.hook=true":         "at '/mesh/removal/hook'",
		"mesh.enabled=true,mesh.agent=null,mesh.registrar=null,mesh.cni=null,mesh.removal=null":  "upgrade with --reset-then-reuse-values",
		"sharedProxy.hostPorts.enabled=true":                                                     "hostPorts has no Gateway",
		"sharedProxy.listenersPerNamespace=-1":                                                   "at '/sharedProxy/listenersPerNamespace'",
		"dedicatedGateways.enabled=no":                                                           "at '/dedicatedGateways/enabled'",
		"monitoring.podMonitor.interval=30":                                                      "at '/monitoring/podMonitor/interval'",
		"monitoring.prometheusRule.enabled=true,monitoring.prometheusRule.disabledAlerts={Typo}": "no alert is named Typo",
		"proxy.hostNetwork=true":                                                                 "at '/proxy': additional properties 'hostNetwork' not allowed",
	} {
		if out, err := helm(t, "template", "aether", "../../../charts/aether", "--set", value); err == nil || !strings.Contains(out, message) {
			t.Errorf("%s: %v, %s\nwant %s", value, err, out, message)
		}
	}
}

// "helm upgrade --reuse-values" renders this chart with an older chart's values, in which newer keys
// are missing.
func TestMissingNewerValuesUseDefaults(t *testing.T) {
	const flag = "--shared-proxy-memory"
	older := render(t, "--set", "sharedProxy.memoryPerNamespace=null,watchNamespaces=null")
	if wrong := regexp.MustCompile(flag + `|--watch-namespaces|--[a-z-]+=\n|<no value>`).FindString(older); wrong != "" {
		t.Errorf("%q is rendered", wrong)
	}
	if !strings.Contains(older, "--gateway-class=coxswain\n") {
		t.Error("the controller is not rendered")
	}
	if any := render(t, "--set", "sharedProxy.memoryPerNamespace=0"); !strings.Contains(any, flag+"=0\n") {
		t.Error("the value 0 (unlimited) is not rendered")
	}
	if older = render(t, "--set", "mesh.enabled=true,mesh.http=null"); strings.Contains(older, "--mesh-http") {
		t.Error("--mesh-http is rendered without a value")
	}
	const mesh = "webhook.certificate=self,mesh.enabled=true" // Helm's certificate differs between renderings
	if diff := cmp.Diff(render(t, "--set", mesh), render(t, "--set", mesh+",mesh.probeSources=null,mesh.cni.netnsDir=null,mesh.excludedRuntimeClasses=null")); diff != "" {
		t.Errorf("-default +older values:\n%s", diff)
	}
}

func TestIngressGateway(t *testing.T) {
	const own = "webhook.certificate=self,ingress.enabled=true,ingress.defaultCertificate=wildcard"
	plain := render(t, "--set", own)
	if !strings.Contains(plain, `kind: Secret, name: "wildcard"`) || strings.Contains(plain, "self-signed") || strings.Contains(plain, "allowedListeners") {
		t.Errorf("want a Gateway with the given Secret and without allowedListeners:\n%s", plain)
	}
	if !strings.Contains(render(t, "--set", own, "--api-versions", "gateway.networking.k8s.io/v1/ListenerSet"), "allowedListeners") {
		t.Error("the Gateway does not allow ListenerSets in a cluster that has them")
	}
	if diff := cmp.Diff(plain, render(t, "--set", own+",ingress.className=null,ingress.dialect=null,ingress.publishStatus=null,ingress.gatewayParameters=null")); diff != "" {
		t.Errorf("-default +older values:\n%s", diff)
	}
}

// rules returns the rules of all rendered Roles and ClusterRoles.
func rules(t *testing.T, rendered string) (out []rbacv1.PolicyRule) {
	t.Helper()
	for doc := range strings.SplitSeq(rendered, "\n---\n") {
		var role rbacv1.ClusterRole
		if err := yaml.Unmarshal([]byte(doc), &role); err != nil {
			t.Fatalf("%v\n%s", err, doc)
		}
		if role.Kind == "ClusterRole" || role.Kind == "Role" {
			out = append(out, role.Rules...)
		}
	}
	if len(out) == 0 {
		t.Fatal("there are no roles")
	}
	return out
}

// In CA mode auto, Aether may only create Secrets and update the CA. It may not write Secrets in mode external.
func TestSecretWritePermissions(t *testing.T) {
	for mode, allowed := range map[string][]string{"auto": {"create", "update"}, "external": nil} {
		var may []string
		for _, rule := range rules(t, render(t, "--set", "discovery.ca.mode="+mode)) {
			for _, verb := range rule.Verbs {
				if slices.Contains(rule.Resources, "secrets") && !slices.Contains([]string{"get", "list", "watch"}, verb) {
					may = append(may, verb)
				}
			}
		}
		if !slices.Equal(may, allowed) {
			t.Errorf("mode %s may %v Secrets, want %v", mode, may, allowed)
		}
	}
}

func TestRBACHasNoWildcardsOrEscalation(t *testing.T) {
	for _, rule := range rules(t, render(t, "--values", "testdata/mesh.values.yaml")) {
		for _, word := range slices.Concat(rule.APIGroups, rule.Resources, rule.Verbs) {
			if strings.Contains(word, "*") || slices.Contains([]string{"bind", "escalate", "impersonate", "roles", "rolebindings", "clusterroles", "pods/exec"}, word) {
				t.Errorf("%s in %+v", word, rule)
			}
		}
	}
}

// With watchNamespaces, the controller has permissions in those namespaces and its own. Its
// cluster-wide permissions cover only cluster-scoped resources and the Leases of other releases.
func TestRBACIsLimitedToWatchedNamespaces(t *testing.T) {
	all := render(t, "--set", "watchNamespaces={shop,billing},gatewayClass.name=shops,webhook.certificate=self")
	bound := map[string][]string{}
	var wide []string
	for doc := range strings.SplitSeq(all, "\n---\n") {
		var o struct {
			rbacv1.ClusterRole
			RoleRef rbacv1.RoleRef `json:"roleRef"`
		}
		if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
			t.Fatal(err)
		}
		switch {
		case o.Kind == "RoleBinding" && o.RoleRef.Kind == "ClusterRole":
			bound[o.RoleRef.Name] = append(bound[o.RoleRef.Name], o.Namespace)
		case o.Kind == "ClusterRoleBinding" && o.RoleRef.Name != "aether-controller:aether-system":
			t.Errorf("%s is bound cluster-wide", o.RoleRef.Name)
		case o.Kind == "ClusterRole" && o.Name == "aether-controller:aether-system":
			for _, r := range o.Rules {
				for _, resource := range r.Resources {
					wide = append(wide, strings.Join(append([]string{resource}, r.ResourceNames...), " "))
				}
			}
		}
	}
	if diff := cmp.Diff(map[string][]string{"aether-controller-namespaces:aether-system": {"aether-system", "billing", "shop"}}, bound); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	want := []string{
		"namespaces", "customresourcedefinitions", "ingressclasses", "gatewayclasses shops", "gatewayclasses/status shops", "tokenreviews", "clusterrolebindings", "leases", "subjectaccessreviews",
		"validatingwebhookconfigurations aether-controller-webhook.aether-system",
	}
	if diff := cmp.Diff(want, wide); diff != "" {
		t.Errorf("cluster-wide permissions (-want +got):\n%s", diff)
	}
}

// The names of cluster-scoped objects must not collide between releases.
func TestTwoReleasesHaveNoNameInCommon(t *testing.T) {
	names := func(namespace, class string) (out []string) {
		rendered, err := helm(t, "template", "aether", "../../../charts/aether", "--namespace", namespace, "--set", "gatewayClass.name="+class+",watchNamespaces={"+namespace+"-apps}")
		if err != nil {
			t.Fatalf("%v\n%s", err, rendered)
		}
		for doc := range strings.SplitSeq(rendered, "\n---\n") {
			var o struct {
				Kind     string
				Metadata struct{ Name, Namespace string }
			}
			if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
				t.Fatal(err)
			}
			if o.Kind == "" {
				continue // the document has only comments
			}
			out = append(out, o.Kind+" "+o.Metadata.Namespace+"/"+o.Metadata.Name)
		}
		return out
	}
	first := names("team-a", "a")
	for _, name := range names("team-b", "b") {
		if slices.Contains(first, name) {
			t.Errorf("both releases render %s", name)
		}
	}
	if len(first) < 10 {
		t.Errorf("too few objects rendered: %v", first)
	}
}

// At most one of Helm and the controller creates the default MeshConfig. The controller has permission
// only if it is the seeder. Upgrades never render the object.
func TestOneSeederAtATime(t *testing.T) {
	const object, flag, record = "kind: MeshConfig\n", "--seed-mesh-config\n", "aether-seeded"
	for args, want := range map[string]string{
		"meshConfig.seeder=helm":                                      object,
		"meshConfig.seeder=controller":                                flag + record,
		"meshConfig.createDefault=false":                              "",
		"meshConfig.createDefault=false,meshConfig.seeder=controller": "",
		"meshConfig.seeder=helm --is-upgrade":                         "",
	} {
		rendered, got := render(t, append([]string{"--set"}, strings.Fields(args)...)...), ""
		for _, part := range []string{object, flag, record} {
			if strings.Contains(rendered, part) {
				got += part
			}
		}
		if got != want {
			t.Errorf("%s renders %q, want %q", args, got, want)
		}
		may := slices.ContainsFunc(rules(t, rendered), func(r rbacv1.PolicyRule) bool {
			return slices.Contains(r.Resources, "meshconfigs") && slices.Contains(r.Verbs, "create")
		})
		if may != strings.Contains(want, flag) {
			t.Errorf("%s: the controller may create MeshConfigs: %t", args, may)
		}
	}
}

// Dedicated and shared proxies use the same pod spec, except for topologySpreadConstraints.
func TestSharedAndDedicatedPodSpecsMatch(t *testing.T) {
	var shared, dedicated map[string]any
	for doc := range strings.SplitSeq(render(t), "\n---\n") {
		var o struct {
			Kind     string
			Metadata struct{ Name string }
			Spec     struct{ Template map[string]any }
			Data     map[string]string
		}
		if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
			t.Fatal(err)
		}
		switch o.Kind + "/" + o.Metadata.Name {
		case "Deployment/coxswain-shared-proxy":
			shared = o.Spec.Template["spec"].(map[string]any)
		case "ConfigMap/aether-proxy-template":
			var pod map[string]any
			if err := yaml.Unmarshal([]byte(o.Data["pod.yaml"]), &pod); err != nil {
				t.Fatal(err)
			}
			dedicated = pod["spec"].(map[string]any)
		}
	}
	delete(shared, "topologySpreadConstraints")
	if diff := cmp.Diff(shared, dedicated); diff != "" || len(shared) == 0 {
		t.Errorf("-shared +dedicated:\n%s", diff)
	}
}

func TestCRDsAreRenderedUnchanged(t *testing.T) {
	out, err := helm(t, "template", "aether-crds", "../../../charts/crds")
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	files, err := filepath.Glob("../../../charts/crds/templates/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out, strings.TrimSpace(strings.TrimPrefix(string(text), "---\n"))) {
			t.Errorf("rendering changed %s", file)
		}
	}
}

// Standalone mode, the chart and the test cluster must use the same Envoy version.
func TestChartUsesTestedEnvoyVersion(t *testing.T) {
	_, tag, _ := strings.Cut(release.EnvoyImage, ":v")
	if tag != envoycache.Version || !strings.Contains(render(t), `"`+release.EnvoyImage+`"`) {
		t.Errorf("%s does not match envoycache.Version or the chart", release.EnvoyImage)
	}
}
