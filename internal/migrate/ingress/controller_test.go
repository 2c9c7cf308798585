package ingress

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/test/framework/must"
)

// The parts of an installation. NAME is its namespace, its Helm release and its class.
const (
	workloadPart = `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: edge, namespace: NAME}
spec:
  template:
    metadata: {labels: {app.kubernetes.io/instance: NAME}}
    spec:
      containers:
      - image: example.com/mirror:v1.15.1
        args: [/nginx-ingress-controller, --controller-class=k8s.io/NAME, --configmap, $(NS)/edge-controller, --publish-service=$(NS)/edge-controller, -v2]
        env: [{name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
        ports: [{name: http, containerPort: 80}]
`
	chartLabels  = "labels: {helm.sh/chart: ingress-nginx-4.15.1, app.kubernetes.io/instance: NAME}"
	settingsPart = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: edge-controller, namespace: NAME, " + chartLabels + "}, data: {}}\n"
	classPart    = "---\n{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: NAME, " + chartLabels + "}, spec: {controller: k8s.io/NAME}}\n"
	servicePart  = `---
apiVersion: v1
kind: Service
metadata: {name: edge-controller, namespace: NAME, annotations: {}}
spec: {type: LoadBalancer, selector: {app.kubernetes.io/instance: NAME}, ports: [{name: a, port: 80, targetPort: http}, {name: b, port: 443},
  {name: c, port: 15353, targetPort: 5353}, {name: d, port: 53, protocol: UDP}]}
`
	ingressPart = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: NAME, namespace: shop}
spec: {ingressClassName: NAME, rules: [{host: NAME.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
`
)

// edit replaces a text in an installation.
type edit struct{ from, to string }

func without(part string) edit     { return edit{part, ""} }
func with(manifest string) edit    { return edit{"", "---\n" + manifest + "\n"} }
func flags(list string) edit       { return edit{"-v2", "-v2, " + list} }
func keys(data string) edit        { return edit{"data: {}", "data: {" + data + "}"} }
func serviceSpec(text string) edit { return edit{"selector:", text + ", selector:"} }

func annotated(text string) edit {
	return edit{"NAME, namespace: shop", "NAME, namespace: shop, annotations: {" + text + "}"}
}

func ports(protocol, data string) edit {
	return with("{apiVersion: v1, kind: ConfigMap, metadata: {name: edge-" + protocol + ", namespace: NAME, " + chartLabels + "}, data: {" + data + "}}")
}

// installation returns a controller with one Ingress.
func installation(t *testing.T, name string, edits ...edit) string {
	t.Helper()
	text := workloadPart + settingsPart + classPart + servicePart + ingressPart
	for _, e := range edits {
		if !strings.Contains(text, e.from) {
			t.Fatalf("the installation lacks %q", e.from)
		}
		text = strings.Replace(text, e.from, e.to, 1)
	}
	return strings.ReplaceAll(text, "NAME", name)
}

// applied analyzes manifests without assuming a class.
func applied(t *testing.T, manifests string) *analyze.Translation {
	t.Helper()
	c := config(t)
	c.Analysis.Assumed.Disabled = true
	return must.Get(analyze.Translate(c.Analysis, must.Get(c.Load([]byte(manifests)))(t)))(t)
}

func onlyPublic(c *Config) { c.ConfigMap = key.Name{Namespace: "public", Name: "edge-controller"} }

func TestControllersStayOnSeparateGateways(t *testing.T) {
	usual := edit{"k8s.io/NAME", "k8s.io/ingress-nginx"}
	both, public := map[string]string{"public": "aether-public", "office": "aether-office"}, map[string]string{"public": "aether-public"}
	bare := []edit{without(workloadPart), without(classPart)}
	for name, c := range map[string]struct {
		edits  []edit
		change func(*Config)
		want   map[string]string // the Gateway of each Ingress that is served
	}{
		"own controller names":      {want: both},
		"DaemonSets":                {edits: []edit{{"Deployment", "DaemonSet"}}, want: both},
		"the usual name":            {[]edit{usual, usual}, onlyPublic, public},
		"no IngressClasses":         {[]edit{without(classPart), flags("--ingress-class=NAME")}, onlyPublic, public},
		"classes by name":           {edits: []edit{usual, flags("--ingress-class-by-name, --ingress-class=NAME")}, want: both},
		"no workloads":              {[]edit{without(workloadPart), usual}, onlyPublic, public},
		"only ConfigMaps":           {bare, onlyPublic, map[string]string{}},
		"an unused controller name": {[]edit{flags("--controller-class=k8s.io/unused, --ingress-class=NAME")}, onlyPublic, map[string]string{}},
		"a class for both":          {[]edit{without(classPart), flags("--ingress-class=office")}, onlyPublic, map[string]string{}},
		"one Ingress":               {change: func(c *Config) { c.Ingresses = only("public") }, want: public},
		"a named class": {bare, func(c *Config) {
			onlyPublic(c)
			c.Classes = []string{"public"}
		}, public},
	} {
		t.Run(name, func(t *testing.T) {
			own, input := config(t), installation(t, "public", c.edits...)+installation(t, "office", c.edits...)
			if c.change != nil {
				c.change(&own)
			}
			text, got := convertFiles(t, own, input), map[string]string{}
			after := applied(t, input+text)
			after.Graph.Inspect(func(v routing.View) {
				for _, n := range only("public", "office") {
					x, served := v.Ingress(n)
					if served {
						got[n.Name] = x.Class.Gateway().Name
					}
					if converted := after.Objects[n.Object(object.HTTPRoute)] != nil; converted != served {
						t.Errorf("%s has a route: %t", n, converted)
					}
				}
			})
			if diff := cmp.Diff(c.want, got); diff != "" || strings.Contains(text, "# error") != (len(c.want) == 0) {
				t.Errorf("(-want +got):\n%s\n%s", diff, text)
			}
		})
	}
}

func TestLaterControllerDoesNotJoinTheFirst(t *testing.T) {
	public, office := installation(t, "public"), installation(t, "office")
	first := convertFiles(t, config(t), public)
	for _, input := range []string{first + public + office, first + office} {
		expect(t, convertFiles(t, config(t), input), []string{"kind: Gateway\nmetadata:\n  name: aether-office"}, []string{"exist already", "- public\n"})
	}
	c := config(t)
	c.Gateway = key.Name{Namespace: "aether-system", Name: chartGateway}
	if _, err := Convert(c, must.Get(c.Load([]byte(first+public+office)))(t)); err == nil || !strings.Contains(err.Error(), "would share Gateway") {
		t.Errorf("got %v, want an error for the shared Gateway", err)
	}
	mixed := applied(t, strings.Replace(first, "  - public\n", "  - public\n  - office\n", 1)+public+office)
	expect(t, fmt.Sprint(mixed.Findings), []string{"give each controller its own Gateway"}, nil)
}

func TestClassesOfUnknownControllersNeedAGateway(t *testing.T) {
	c, input := config(t), strings.ReplaceAll(ingressPart, "NAME", "public")+strings.ReplaceAll(ingressPart, "NAME", "office")
	expect(t, convertFiles(t, c, input), []string{"may belong to different controllers"}, []string{"backendRefs"})
	expect(t, convertFiles(t, c, configMap+"{}\n"+input), []string{"# error", "--class"}, []string{"backendRefs", "additionalClasses"})
	onGateway(&c)
	expect(t, convertFiles(t, c, input), []string{"backendRefs"}, []string{"# error"})
	c.Ingresses = only("office")
	expect(t, convertFiles(t, c, installation(t, "third")+input), []string{"office.example.com"}, []string{"# error"})
}

func TestConfigMapDoesNotTakeTheClassOfAnotherRelease(t *testing.T) {
	input := strings.ReplaceAll(settingsPart, "NAME", "public") + strings.ReplaceAll(classPart+ingressPart, "NAME", "office")
	expect(t, convertFiles(t, config(t), input), []string{"# error"}, []string{"backendRefs", "additionalClasses"})
}

func TestPrivateControllerKeepsItsRestrictionsAndPorts(t *testing.T) {
	input := installation(t, "office", serviceSpec("loadBalancerSourceRanges: [10.0.0.0/8], externalTrafficPolicy: Local"),
		edit{"annotations: {}", "annotations: {example.com/scheme: internal, metallb.io/loadBalancerIPs: 10.9.9.9, external-dns.kubernetes.io/hostname: lb.example.com}"},
		flags("--default-ssl-certificate=edge/star-cert, --tcp-services-configmap=$(NS)/edge-tcp, --udp-services-configmap=$(NS)/edge-udp"),
		ports("tcp", `"5353": "shop/db:80"`), ports("udp", `"53": "shop/dns:dns"`),
		with("{apiVersion: v1, kind: Service, metadata: {name: dns, namespace: shop}, spec: {ports: [{name: dns, port: 1053, protocol: UDP}]}}"))
	got := convertFiles(t, config(t), input)
	expect(t, got, []string{
		"kind: Gateway\nmetadata", "example.com/scheme: internal", "- 10.0.0.0/8", "externalTrafficPolicy: Local", "name: star-cert\n        namespace: edge",
		"kind: TCPRoute\nmeta", "port: 15353", "kind: UDPRoute\nmeta", "port: 1053", "loadBalancerIPs]: is not converted", "hostname]: is not converted",
	}, []string{"# error", chartGateway, "10.9.9.9", "lb.example.com"})
	for _, f := range applied(t, got).Findings {
		if f.Severity.AtLeast(code.Warning) {
			t.Errorf("analyze reports %+v", f)
		}
	}
}

func TestExistingGatewayNeedsTheRestrictionsOfTheService(t *testing.T) {
	c, input := config(t), installation(t, "office", serviceSpec("loadBalancerSourceRanges: [10.0.0.0/8]"))
	gateway := func(ranges string) string {
		return strings.Replace(fmt.Sprintf(chartGatewayManifest, "edge", "web"), "{backends:", "{service: {loadBalancerSourceRanges: ["+ranges+"]}, backends:", 1)
	}
	open, closed := []string{"backendRefs", "kind: IngressClass"}, []string{"lacks the restrictions"}
	onGateway(&c)
	expect(t, convertFiles(t, c, input), closed, open)
	expect(t, convertFiles(t, c, gateway("0.0.0.0/0")+input), closed, open)
	expect(t, convertFiles(t, c, gateway("10.0.0.0/8")+input), open, closed)
	c.ParametersMerged = true
	expect(t, convertFiles(t, c, input), open, closed)
}

func TestControllerSettings(t *testing.T) {
	tcp := flags("--tcp-services-configmap=office/edge-tcp")
	isDefault := edit{"IngressClass, metadata: {", `IngressClass, metadata: {annotations: {ingressclass.kubernetes.io/is-default-class: "true"}, `}
	stored := []edit{isDefault, {"ingressClassName: NAME, ", ""}, {"namespace: shop", "namespace: shop, uid: a, creationTimestamp: '2024-01-01T00:00:00Z'"}}
	const same, differs, unknown = analyze.Identical, analyze.Different, analyze.Unknown
	for name, c := range map[string]struct {
		edits     []edit
		verdict   analyze.Verdict
		want, not string
	}{
		"the defaults":               {nil, same, "keep IngressClass office", "kind: Gateway\n"},
		"any upgrade":                {nil, same, "allowAnyUpgrade: true", "# error"},
		"later snippets":             {nil, same, "allowSnippets: false", "# error"},
		"harmless flags":             {[]edit{flags("--enable-metrics, --v, '3', --update-status=1")}, same, "- office\n", "warning: Deployment/office/edge: spec"},
		"a default certificate":      {[]edit{flags("--default-ssl-certificate=edge/star-cert")}, same, "certificate of Secret edge/star-cert", "# error"},
		"a prefix":                   {[]edit{flags("--annotations-prefix=example.com"), annotated("example.com/allowlist-source-range: 10.0.0.0/8")}, same, "kind: AuthPolicy", "# error"},
		"the default class":          {[]edit{isDefault}, same, "serveWithoutClass: true", "# error"},
		"older than that class":      {stored, same, "is not converted", "serveWithoutClass"},
		"no class, by flag":          {append(stored, flags("--watch-ingress-without-class")), same, "serveWithoutClass: true", "is not converted"},
		"an unknown flag":            {[]edit{flags("--token=hunter2")}, unknown, "args[6]: ingress-nginx v1.15 has no flag --token", "hunter2"},
		"a license key":              {[]edit{flags("--maxmind-license-key=hunter2")}, differs, "no GeoIP variables", "hunter2"},
		"a missing value":            {[]edit{flags("--watch-namespace")}, unknown, "has no value", "# error"},
		"a malformed name":           {[]edit{flags("--default-ssl-certificate=star")}, unknown, "must be NAMESPACE/NAME", "# error"},
		"an unknown variable":        {[]edit{flags("--configmap=$(OTHER)/a")}, unknown, "no value for $(OTHER)", "kind: IngressClass"},
		"no ConfigMap":               {[]edit{without(settingsPart)}, unknown, "office/edge-controller are unknown", "kind: IngressClass"},
		"no Service":                 {[]edit{without(servicePart)}, unknown, "whether its address is internal", "# error"},
		"a lost restriction":         {[]edit{keys("plugins: guard")}, analyze.Unsupported, "--ignore-key", "backendRefs"},
		"a published address":        {[]edit{flags("--publish-status-address=192.0.2.1")}, same, "publishAddresses:\n  - 192.0.2.1", "# error"},
		"a malformed address":        {[]edit{flags("--publish-status-address=a_b")}, differs, "neither an IP address", "publishAddresses:"},
		"the host's network":         {[]edit{{"containers:", "hostNetwork: true\n      containers:"}}, differs, "sharedProxy.hostPorts.https=443", "# error"},
		"one address of the host":    {[]edit{{"containerPort: 80", "containerPort: 80, hostPort: 80, hostIP: 10.0.0.1"}}, differs, "on all addresses", "hostPorts.enabled"},
		"node ports":                 {[]edit{{"LoadBalancer", "NodePort"}}, differs, "cluster IP as their address", "name: aether-ingress\n"},
		"a host port":                {[]edit{{"containerPort: 80", "containerPort: 80, hostPort: 80"}}, differs, "aether-ingress,sharedProxy.hostPorts.http=80,sharedProxy.hostPorts.https=0", "# error"},
		"TLS ends at the balancer":   {[]edit{{"port: 443", "port: 443, targetPort: http"}}, differs, "port 443 leads to port http", "# error"},
		"no plain HTTP":              {[]edit{{"{name: a, port: 80, targetPort: http}, ", ""}}, differs, "protocol: HTTPS\n", "protocol: HTTP\n"},
		"a second Service":           {[]edit{with(strings.Replace(servicePart, "edge-controller", "a", 1))}, differs, "Service/office/a: is not converted", "# error"},
		"another published Service":  {[]edit{with(strings.Replace(servicePart, "edge-controller", "z", 1)), flags("--publish-service=office/z")}, differs, "Service/office/edge-controller: is not converted", "# error"},
		"other ports in the pod":     {[]edit{flags("--http-port=8080, --https-port=8443"), {"containerPort: 80", "containerPort: 8080"}, {"port: 443", "port: 443, targetPort: 8443"}}, same, "- office\n", "leads to port"},
		"missing ports":              {[]edit{tcp}, unknown, "TCP services in ConfigMap office/edge-tcp are unknown", "TCPRoute"},
		"ports without flags":        {[]edit{without(workloadPart), ports("tcp", `"5353": "shop/db:80"`)}, unknown, "kind: TCPRoute", "# error"},
		"a port that is not exposed": {[]edit{tcp, ports("tcp", `"22": "shop/git:22"`)}, differs, "TCP port 22 is not converted", "TCPRoute"},
		"a malformed port":           {[]edit{tcp, ports("tcp", `"5353": db`)}, differs, "ConfigMap/office/edge-tcp: data[5353]", "TCPRoute"},
		"PROXY from clients":         {[]edit{tcp, ports("tcp", `"5353": "shop/db:80:PROXY"`)}, differs, "on all its ports or on none", "TCPRoute"},
		"PROXY to the backend":       {[]edit{tcp, ports("tcp", `"5353": "shop/db:80::PROXY"`)}, differs, "cannot send the PROXY", "kind: TCPRoute"},
	} {
		t.Run(name, func(t *testing.T) {
			input := installation(t, "office", c.edits...)
			expect(t, convertFiles(t, config(t), input), []string{c.want}, []string{c.not})
			if got := applied(t, input); got.Verdicts[0].Controller != c.verdict {
				t.Errorf("got %v with %v, want %s", got.Verdicts, got.Findings, c.verdict)
			}
		})
	}
}

func TestIngressesThatTheControllerRestrictsAreWithheld(t *testing.T) {
	passthrough := annotated("nginx.ingress.kubernetes.io/ssl-passthrough: 'true'")
	external := with("{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {type: ExternalName, externalName: example.org}}")
	for name, c := range map[string]struct {
		edits []edit
		why   string // empty if the Ingress is converted
	}{
		"a class annotation": {[]edit{{"ingressClassName: NAME, ", ""}, annotated("kubernetes.io/ingress.class: office")}, "--ingress-class=nginx"},
		"a default backend":  {[]edit{flags("--disable-catch-all"), {"rules:", "defaultBackend: {service: {name: a, port: {number: 80}}}, rules:"}}, "because of --disable-catch-all"},
		"an external name":   {[]edit{flags("--disable-svc-external-name"), external}, "would reach Service shop/web"},
		"passthrough":        {[]edit{passthrough, flags("--enable-ssl-passthrough")}, ""},
		"no passthrough":     {[]edit{passthrough}, "lacks --enable-ssl-passthrough"},
	} {
		t.Run(name, func(t *testing.T) {
			input, served := installation(t, "office", c.edits...), []string{"kind: HTTPRoute", "kind: IngressClass"}
			if got := convertFiles(t, config(t), input); c.why == "" {
				expect(t, got, served, []string{"# error"})
			} else {
				expect(t, got, []string{"# error: Ingress/shop/office", c.why}, served)
			}
			list := applied(t, input).Findings
			if slices.ContainsFunc(list, func(f analyze.Finding) bool { return f.Code == code.IngressRestricted }) != (c.why != "") {
				t.Errorf("analyze disagrees: %v", list)
			}
		})
	}
}
