package envoygateway

import (
	"strings"
	"testing"
)

func TestAppProtocol(t *testing.T) {
	service := func(protocol string) string {
		return "---\napiVersion: v1\nkind: Service\nmetadata: {namespace: shop, name: app}\nspec: {selector: {app: shop}, ports: [" +
			"{name: web, port: 80, appProtocol: " + protocol + "}, {name: admin, port: 81, appProtocol: kubernetes.io/wss}]}\n"
	}
	policy := func(port string) string {
		return "---\napiVersion: gateway.networking.k8s.io/v1\nkind: BackendTLSPolicy\nmetadata: {namespace: shop, name: tls}\n" +
			"spec: {targetRefs: [{group: '', kind: Service, name: app, sectionName: " + port + "}], validation: {hostname: app.example.com, wellKnownCACertificates: System}}\n"
	}
	for name, c := range map[string]struct {
		input  string
		edited string // The port gets this appProtocol. If it is empty, the Service is not printed.
		fails  bool
	}{
		"wss without a policy":      {input: service("kubernetes.io/wss"), edited: "kubernetes.io/ws"},
		"wss of Envoy Gateway":      {input: service(group + "/wss"), edited: group + "/ws"},
		"a policy for another port": {input: service("kubernetes.io/wss") + policy("admin"), edited: "kubernetes.io/ws"},
		"wss with a policy":         {input: service("kubernetes.io/wss") + policy("web")},
		"ws":                        {input: service("kubernetes.io/ws")},
		"https without a policy":    {input: service("https"), fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, shop+c.input)
			if strings.Contains(got, "error: ") != c.fails || strings.Contains(got, "selector:{app:shop}") != (c.edited != "") {
				t.Fatalf("want fails=%t and edited=%q in:\n%s", c.fails, c.edited, got)
			}
			if c.edited == "" {
				return
			}
			for _, want := range []string{"appProtocol:" + c.edited + ",port:80", "appProtocol:kubernetes.io/wss,port:81", "Service/shop/app: different"} {
				if !strings.Contains(got, want) {
					t.Errorf("want %s in:\n%s", want, got)
				}
			}
		})
	}
}

func TestHTTPVersion(t *testing.T) {
	const (
		upgraded = "gets HTTP/2 instead of HTTP/1.1"
		tls      = "---\napiVersion: gateway.networking.k8s.io/v1\nkind: BackendTLSPolicy\nmetadata: {namespace: shop, name: tls}\n" +
			"spec: {targetRefs: [{group: '', kind: Service, name: app}], validation: {hostname: app.example.com, wellKnownCACertificates: System}}\n"
	)
	service := func(port string) string {
		return "---\napiVersion: v1\nkind: Service\nmetadata: {namespace: shop, name: app}\nspec: {selector: {app: shop}, ports: [{port: 80, " + port + "}]}\n"
	}
	grpc := web + manifest("GRPCRoute", "shop/app", "parentRefs: [{name: web, namespace: infra}], rules: [{"+toApp+"}]")
	check := func(protocol string) string {
		return web + appWith("{}") + manifest("SecurityPolicy", "shop/s", onRoute+"extAuth: {"+protocol+": {"+toApp+"}}")
	}
	for name, c := range map[string]struct{ input, want string }{
		"http2":                 {input: shop + service("appProtocol: http2"), want: upgraded},
		"h2c":                   {input: shop + service("appProtocol: h2c"), want: upgraded},
		"upper case":            {input: shop + service("appProtocol: GRPC"), want: upgraded},
		"another domain":        {input: shop + service("appProtocol: example.com/h2c"), want: upgraded},
		"the standard value":    {input: shop + service("appProtocol: kubernetes.io/h2c")},
		"grpc":                  {input: shop + service("appProtocol: grpc")},
		"the name of a port":    {input: shop + service("name: grpc")},
		"an unknown value":      {input: shop + service("appProtocol: thrift"), want: "appProtocol thrift is not supported"},
		"TLS":                   {input: shop + service("name: web") + tls, want: "always gets HTTP/1.1"},
		"TLS and h2":            {input: shop + service("appProtocol: h2") + tls, want: "always gets HTTP/2"},
		"TLS and grpc":          {input: shop + service("appProtocol: grpc") + tls},
		"TLS and WebSockets":    {input: shop + service("appProtocol: kubernetes.io/wss") + tls},
		"a GRPCRoute":           {input: grpc + service("appProtocol: http2")},
		"gRPC to WebSockets":    {input: grpc + service("appProtocol: kubernetes.io/ws"), want: upgraded},
		"an HTTP check":         {input: check("http") + service("appProtocol: http2"), want: upgraded},
		"a gRPC check":          {input: check("grpc") + service("appProtocol: http2")},
		"the Service is absent": {input: shop, want: "the input lacks some Services"},
		"a Backend with h2c and ws": {
			input: web + appWith("{backendRefs: [{group: "+group+", kind: Backend, name: b}]}") +
				manifest("Backend", "shop/b", "appProtocols: ["+group+"/h2c, "+group+"/ws], endpoints: [{ip: {address: 192.0.2.1, port: 80}}]"),
			want: "ports:[{port:80,targetPort:80}]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, c.input)
			if !strings.Contains(got, c.want) || c.want == "" && strings.Contains(got, "gets HTTP/") {
				t.Errorf("want %q in:\n%s", c.want, got)
			}
		})
	}
}
