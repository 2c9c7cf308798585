package crds_test

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/charts/crds"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/source/crd"
)

// The API server rejects a CRD whose CEL rules are invalid or exceed the cost budget.
func TestCRDsAreValid(t *testing.T) {
	names, err := fs.Glob(crds.FS, crds.Dir+"/*.yaml")
	if err != nil || len(names) != 8 {
		t.Fatalf("CRD files: %q, %v", names, err)
	}
	for _, name := range names {
		data, err := fs.ReadFile(crds.FS, name)
		if err != nil {
			t.Fatal(err)
		}
		external := &apiextensionsv1.CustomResourceDefinition{}
		if err := yaml.UnmarshalStrict(data, external); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if external.Annotations["helm.sh/resource-policy"] != "keep" {
			t.Errorf("%s: uninstalling the chart would delete every object", name)
		}
		if !slices.Contains(external.Spec.Names.Categories, "aether") {
			t.Errorf("%s: \"kubectl get aether\" would omit the kind", name)
		}
		if strings.Contains(string(data), "{{") {
			t.Errorf("%s contains {{, which Helm would parse as a template action", name)
		}
		apiextensionsv1.SetDefaults_CustomResourceDefinition(external)
		apiextensionsv1.SetDefaults_CustomResourceDefinitionSpec(&external.Spec)
		external.Status.StoredVersions = []string{"v1"}
		in := &apiextensions.CustomResourceDefinition{}
		if err := apiextensionsv1.Convert_v1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(external, in, nil); err != nil {
			t.Fatal(err)
		}
		for _, err := range validation.ValidateCustomResourceDefinition(context.Background(), in) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

var validator = sync.OnceValues(crd.New)

func admit(t *testing.T, manifest string) (unknown []string, rejection string) {
	t.Helper()
	v, err := validator()
	if err != nil {
		t.Fatal(err)
	}
	data, err := yaml.YAMLToJSON([]byte(manifest))
	if err != nil {
		t.Fatal(err)
	}
	u := &unstructured.Unstructured{}
	if err := u.UnmarshalJSON(data); err != nil {
		t.Fatal(err)
	}
	unknown, errs := v.Admit(t.Context(), u, nil)
	if err := errs.ToAggregate(); err != nil {
		rejection = err.Error()
	}
	return unknown, rejection
}

func TestGatewayParametersAdmission(t *testing.T) {
	for name, tc := range map[string]struct{ spec, rejection string }{
		"everything set": {`
mode: Shared
service: {type: LoadBalancer, annotations: {}, externalTrafficPolicy: Cluster, loadBalancerClass: ""}
dedicated:
  autoscaling: {minReplicas: 2, maxReplicas: 10, targetCPUUtilizationPercentage: 70}
  podTemplate:
    labels: {team: edge}
    tolerations: [{key: edge, operator: Exists}]
    affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}
    resources: {requests: {cpu: 100m}}
    env: [{name: HTTP_PROXY, value: none}]
clients: {trustedHops: 0, proxyProtocol: {mode: "Off", trustedCIDRs: [10.0.0.0/8, "fd00::/8"]}, connectionLimit: 0, tls: {minVersion: "1.2"}}
drainSeconds: 600
routeScopes: Auto`, ""},
		"nothing set":                      {"{}", ""},
		"logged headers":                   {"accessLogs: {requestHeaders: [X-Auth-Request-User, Idempotency-Key], responseHeaders: [X-Remaining-Tokens]}", ""},
		"a logged password":                {"accessLogs: {requestHeaders: [Proxy-AUTHORIZATION]}", "can carry credentials"},
		"a logged API key":                 {"accessLogs: {requestHeaders: [X-API-Key]}", "can carry credentials"},
		"a logged cookie":                  {"accessLogs: {responseHeaders: [Set-Cookie]}", "spec.accessLogs.responseHeaders[0]"},
		"a host that is also discarded":    {"clients: {trustedProxies: {cidrs: [], addressOnly: true, replaceHost: true}}", "remove one of them"},
		"an unknown cipher suite":          {"clients: {tls: {cipherSuites: [HIGH]}}", "cipherSuites[0]"},
		"an address header from any peer":  {"clients: {trustedProxies: {addressHeader: X-Real-IP}}", "trustedProxies.cidrs"},
		"a subject as the host":            {"clients: {tls: {clientCertificateHeaders: [{name: Host, from: Subject}]}}", "manages this header"},
		"an unknown mode":                  {"mode: Both", "spec.mode"},
		"replicas and autoscaling":         {"dedicated: {replicas: 2, autoscaling: {}}", "mutually exclusive"},
		"min over max":                     {"dedicated: {autoscaling: {minReplicas: 3, maxReplicas: 2}}", "must not exceed"},
		"a class without a load balancer":  {"service: {type: ClusterIP, loadBalancerClass: x}", "requires type LoadBalancer"},
		"source ranges on a node port":     {"service: {type: NodePort, loadBalancerSourceRanges: [10.0.0.0/8]}", "requires type LoadBalancer"},
		"a node port used twice":           {"service: {nodePorts: [{port: 80, nodePort: 30080}, {port: 81, nodePort: 30080}]}", "only once"},
		"an IP family listed twice":        {"service: {ipFamilies: [IPv6, IPv6]}", "only once"},
		"two families on a single stack":   {"service: {ipFamilyPolicy: SingleStack, ipFamilies: [IPv4, IPv6]}", "only one entry"},
		"a reserved label":                 {"dedicated: {podTemplate: {labels: {app.kubernetes.io/name: x}}}", "are reserved for Aether"},
		"a reserved environment variable":  {"dedicated: {podTemplate: {env: [{name: COXSWAIN_DISCOVERY_PORT}]}}", "reserved"},
		"a preloaded library":              {"dedicated: {podTemplate: {env: [{name: LD_PRELOAD, value: /x}]}}", "reserved"},
		"a duplicate environment variable": {"dedicated: {podTemplate: {env: [{name: A}, {name: A}]}}", "Duplicate"},
		"an invalid CIDR":                  {"clients: {proxyProtocol: {trustedCIDRs: [10.0.0.1]}}", "trustedCIDRs"},
		"unquoted Off is a YAML boolean":   {"clients: {proxyProtocol: {mode: Off}}", "clients.proxyProtocol.mode"},
		"TLS 1.1":                          {`clients: {tls: {minVersion: "1.1"}}`, "minVersion"},
		"a negative drain time":            {"drainSeconds: -1", "drainSeconds"},
	} {
		t.Run(name, func(t *testing.T) {
			manifest := "apiVersion: config.aether.io/v1\nkind: GatewayParameters\nmetadata: {name: x, namespace: x}\nspec:\n  " +
				strings.ReplaceAll(strings.TrimSpace(tc.spec), "\n", "\n  ")
			unknown, rejection := admit(t, manifest)
			if len(unknown) > 0 {
				t.Errorf("unknown: %q", unknown)
			}
			if (tc.rejection == "") != (rejection == "") || !strings.Contains(rejection, tc.rejection) {
				t.Errorf("got %q, want %q", rejection, tc.rejection)
			}
		})
	}
}

func TestGatewayParametersCannotReferenceSecrets(t *testing.T) {
	unknown, _ := admit(t, `{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: x},
		spec: {dedicated: {podTemplate: {volumes: [], serviceAccountName: admin, env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: k}}}]}}}}`)
	want := "[spec.dedicated.podTemplate.env[0].valueFrom spec.dedicated.podTemplate.serviceAccountName spec.dedicated.podTemplate.volumes]"
	if got := fmt.Sprint(unknown); got != want {
		t.Errorf("dropped fields: got %s, want %s", got, want)
	}
}

// The CRD schema and the webhook must reject the same specs.
func TestMeshConfigCRDAgreesWithValidate(t *testing.T) {
	for _, rate := range []float64{-1, -1e-9, 0, 0.5, 1, 1.0000001, 7} {
		spec := &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{TraceSampleRate: proto.Float64(rate)}}
		_, rejection := admit(t, meshConfig(fmt.Sprintf("{proxy: {traceSampleRate: %v}}", rate)))
		if valid := len(meshconfig.Validate(spec)) == 0; valid != (rejection == "") {
			t.Errorf("traceSampleRate %v: valid = %v, but CRD error = %q", rate, valid, rejection)
		}
	}
	for _, percent := range []uint32{0, 1, 100, 101, 1 << 31} {
		spec := &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{AccessLogSuccessSampleRate: &percent}}
		_, rejection := admit(t, meshConfig(fmt.Sprintf("{proxy: {accessLogSuccessSampleRate: %d}}", percent)))
		if valid := len(meshconfig.Validate(spec)) == 0; valid != (rejection == "") {
			t.Errorf("accessLogSuccessSampleRate %d: valid = %v, but CRD error = %q", percent, valid, rejection)
		}
	}
	for _, spec := range []string{"{proxy: {emitStatsPod: yes please}}", "{proxy: []}", "{proxy: {accessLogSuccessSampleRate: -1}}", "{proxy: {accessLogSuccessSampleRate: 0.5}}"} {
		_, rejection := admit(t, meshConfig(spec))
		if _, _, err := meshconfig.Parse([]byte(spec)); err == nil || rejection == "" {
			t.Errorf("%s: Parse error = %v, CRD error = %q, want both to fail", spec, err, rejection)
		}
	}
}

func TestMeshConfigCRDPreservesUnknownFields(t *testing.T) {
	if unknown, rejection := admit(t, meshConfig("{mesh: {mtls: STRICT}, proxy: {retries: 3}}")); len(unknown) > 0 || rejection != "" {
		t.Errorf("dropped %q, rejected %q", unknown, rejection)
	}
}

func TestMeshConfigIsNamedDefault(t *testing.T) {
	_, rejection := admit(t, strings.Replace(meshConfig("{}"), "name: default", "name: mine", 1))
	if !strings.Contains(rejection, "named default") {
		t.Errorf("got %q", rejection)
	}
}

func meshConfig(spec string) string {
	return "{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: x}, spec: " + spec + "}"
}

func TestAccessPolicyAdmission(t *testing.T) {
	rule := func(text string) string { return "{podSelector: {}, allow: [" + text + "]}" }
	for name, tc := range map[string]struct{ spec, rejection string }{
		"everything set": {`{podSelector: {matchLabels: {example.com/app: db}, matchExpressions: [{key: tier, operator: Exists}]},
  allow: [{from: [{namespace: shop, serviceAccount: api}, {namespace: "*"}], ports: [5432]}]}`, ""},
		"no rules":                    {"{podSelector: {}}", ""},
		"no selector":                 {"{}", "spec.podSelector: Required"},
		"an invalid label key":        {`{podSelector: {matchLabels: {"a b": c}}}`, "valid label key"},
		"In without values":           {"{podSelector: {matchExpressions: [{key: app, operator: In}]}}", "require values"},
		"no callers":                  {rule("{ports: [80]}"), "from: Required"},
		"an empty account":            {rule(`{from: [{namespace: web, serviceAccount: ""}]}`), "serviceAccount"},
		"an account of any namespace": {rule(`{from: [{namespace: "*", serviceAccount: api}]}`), "requires a namespace"},
		"an empty list of ports":      {rule("{from: [{namespace: web}], ports: []}"), "at least 1"},
		"the mesh's port":             {rule("{from: [{namespace: web}], ports: [18008]}"), "belongs to the mesh"},
	} {
		t.Run(name, func(t *testing.T) {
			unknown, rejection := admit(t, "{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: db, namespace: shop}, spec: "+tc.spec+"}")
			if len(unknown) > 0 || !strings.Contains(rejection, tc.rejection) || (rejection == "") != (tc.rejection == "") {
				t.Errorf("unknown fields %q and rejection %q, want %q", unknown, rejection, tc.rejection)
			}
		})
	}
}

func TestTrafficPolicyAdmission(t *testing.T) {
	const target = "targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: api}], "
	for name, tc := range map[string]struct{ spec, rejection string }{
		"everything set": {target + `compression: {algorithms: [Zstd, Gzip], minBytes: 0, contentTypes: [image/svg+xml]}, maxRequestBodyKiB: 1,
  rateLimits: [{requests: 1, unit: Second}, {requests: 1, unit: Hour, burst: 5, per: Header, header: X-Key}],
  timeouts: {request: 1m30s, backendRequest: 500ms}, retry: {attempts: 0, codes: [503], backoff: 10ms},
  loadBalancer: {type: ConsistentHash, hash: {source: Cookie, name: s}}, circuitBreaker: {maxRequests: 1}, healthCheck: {http: {path: "/up?a=b"}}`, ""},
		"no settings":                  {target, ""},
		"no targets":                   {"targetRefs: []", "at least 1"},
		"a Service as target":          {`targetRefs: [{group: "", kind: Service, name: shop}]`, ""},
		"a Pod as target":              {`targetRefs: [{group: "", kind: Pod, name: shop}]`, "a target must be"},
		"binding for a Service":        {`targetRefs: [{group: "", kind: Service, name: shop}], binding: true`, "do not apply"},
		"a rule of a TCPRoute":         {strings.Replace(target, "HTTP", "TCP", 1), "remove sectionName"},
		"a page without content":       {target + "errorPages: [{codes: [404], statusCode: 204, body: a}]", "cannot have a body"},
		"a generated header":           {target + "loadBalancer: {type: ConsistentHash, hash: {source: Header, name: a, generateCookie: {}}}", "requires source Cookie"},
		"a repeated algorithm":         {target + "compression: {algorithms: [Gzip, Gzip]}", "Duplicate"},
		"a media type with parameters": {target + `compression: {algorithms: [Gzip], contentTypes: ["text/html; a=b"]}`, "contentTypes[0]"},
		"a limit of zero":              {target + "rateLimits: [{requests: 0, unit: Second}]", "requests"},
		"a header limit without name":  {target + "rateLimits: [{requests: 1, unit: Second, per: Header}]", "header must be set"},
		"a header without per":         {target + "rateLimits: [{requests: 1, unit: Second, header: a}]", "header must be set"},
		"a quote in a header name":     {target + `rateLimits: [{requests: 1, unit: Second, per: Header, header: "a'b"}]`, "rateLimits[0].header"},
		"a timeout without unit":       {target + `timeouts: {request: "30"}`, "timeouts.request"},
		"a success among the codes":    {target + "retry: {codes: [200]}", "codes[0]"},
		"hashing without a key":        {target + "loadBalancer: {type: ConsistentHash}", "hash must be set"},
		"a cookie without name":        {target + "loadBalancer: {type: ConsistentHash, hash: {source: Cookie}}", "name must be set"},
		"two kinds of health check":    {target + "healthCheck: {http: {path: /}, grpc: {}}", "exactly one"},
		"a space in the checked path":  {target + `healthCheck: {http: {path: "/a b"}}`, "http.path"},
	} {
		t.Run(name, func(t *testing.T) {
			unknown, rejection := admit(t, "{apiVersion: config.aether.io/v1, kind: TrafficPolicy, metadata: {name: p, namespace: shop}, spec: {"+tc.spec+"}}")
			if len(unknown) > 0 || !strings.Contains(rejection, tc.rejection) || (rejection == "") != (tc.rejection == "") {
				t.Errorf("unknown fields %q and rejection %q, want %q", unknown, rejection, tc.rejection)
			}
		})
	}
}
