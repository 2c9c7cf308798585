package envoygateway

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

const (
	httpListener = `{name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}`
	toApp        = `backendRefs: [{name: app, port: 80}]`
	basic        = `basicAuth: {users: {name: users}}`
	provider     = `name: p, issuer: "https://id.example.com", remoteJWKS: {uri: "https://id.example.com/keys"}`
	login        = `oidc: {provider: {issuer: "https://id.example.com"}, clientID: shop, clientSecret: {name: s}, cookieNames: {idToken: id}}`
	onRoute      = `targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: app}], `
	onGateway    = `targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], `
	onListener   = `targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: b}], `
	denial       = `binding:true,clientIP:{deny:[0.0.0.0/0,::/0]}`
)

func manifest(kind, name, spec string) string {
	version := group + "/v1alpha1"
	if strings.HasPrefix(kind, "Gateway") || strings.HasSuffix(kind, "Route") || kind == "ReferenceGrant" || kind == "ListenerSet" {
		version = gatewayv1.GroupVersion.String()
	}
	namespace, name, _ := strings.Cut(name, "/")
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {namespace: %q, name: %s}\nspec: {%s}\n", version, kind, namespace, name, spec)
}

func webWith(listeners string) string {
	return manifest("Gateway", "infra/web", "gatewayClassName: eg, allowedListeners: {namespaces: {from: All}}, listeners: ["+listeners+"]")
}

func appWith(rules string) string {
	return manifest("HTTPRoute", "shop/app", "parentRefs: [{name: web, namespace: infra}], rules: ["+rules+"]")
}

func proxyWith(spec string) string {
	return manifest("GatewayClass", "/eg", "controllerName: example.com/eg, parametersRef: {group: "+group+", kind: EnvoyProxy, namespace: infra, name: p}") +
		manifest("EnvoyProxy", "infra/p", spec)
}

func tlsListener(name, protocol string) string {
	return fmt.Sprintf("{name: %s, hostname: %[1]s.example.com, protocol: %s, port: 443, tls: {mode: Terminate, certificateRefs: [{name: tls}]}}", name, protocol)
}

func allowGroup(name string) string {
	return "{action: Allow, principal: {jwt: {provider: p, claims: [{name: groups, values: [" + name + "]}]}}}"
}

var (
	web  = webWith(httpListener)
	shop = web + appWith("{"+toApp+"}")
)

// convert returns the notes, and each object as a line of JSON without quotes.
func convert(t *testing.T, manifests string) (text string) {
	for _, s := range migratetest.Run(t, foreign.EnvoyGateway, Convert, manifests) {
		text += strings.Join(must.Get(s.Lines())(t), "\n") + "\n"
		for _, o := range s.Objects {
			text += strings.ReplaceAll(string(must.Get(json.Marshal(o))(t)), `"`, "") + "\n"
		}
	}
	return text
}

func TestConvert(t *testing.T) {
	remoteCheck := manifest("SecurityPolicy", "shop/s", onRoute+"extAuth: {http: {backendRefs: [{name: sso, namespace: id, port: 80}], path: /check}}")
	tcp := manifest("TCPRoute", "infra/db", "parentRefs: [{name: web}], rules: [{"+toApp+"}]")
	twoHosts := webWith(tlsListener("a", "HTTPS") + "," + tlsListener("b", "HTTPS"))
	headerOrMethod := web + appWith("{name: a, matches: [{headers: [{name: a, value: b}]}], "+toApp+"}, {name: b, matches: [{method: GET}], "+toApp+"}")
	pages := manifest("HTTPRoute", "shop/pages", "parentRefs: [{name: web, namespace: infra}], hostnames: [pages.example.com], rules: [{backendRefs: [{name: pages, port: 80}]}]")
	fetch := manifest("BackendTrafficPolicy", "shop/t", onRoute+"responseOverride: [{match: {statusCodes: [{value: 503}]}, redirect: {hostname: pages.example.com, path: {replaceFullPath: /503}}}]")
	loginAt := func(endpoints string) string {
		oidc := strings.Replace(login, "{issuer:", "{"+toApp+", "+endpoints+", issuer:", 1)
		return shop + manifest("SecurityPolicy", "shop/s", onRoute+oidc+", jwt: {providers: [{"+provider+", extractFrom: {cookies: [id]}}]}")
	}
	for name, c := range map[string]struct {
		input  string
		want   []string
		absent string // The default is any error.
	}{
		"defaults": {input: shop, want: []string{
			"timeouts:{request:15s}", "externalTrafficPolicy:Local", "mergeSlashes:true", "accessLogsEnabled:true", "name:web},{namespace:infra,name:web-aether}",
		}},
		"a merge inherits the Secret of another namespace": {
			input: shop + manifest("SecurityPolicy", "infra/s", onGateway+basic) +
				manifest("SecurityPolicy", "shop/s", onRoute+"mergeType: JSONMerge, authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.0.0.1/8]}}]}"),
			want: []string{"name:web-aether}],basic:", "merge:true,clientIP:{allow:[10.0.0.0/8]}"},
		},
		"the schema's defaults override the base of a merge": {
			input: shop + manifest("BackendTrafficPolicy", "infra/t", "targetSelectors: [{kind: Gateway}], retry: {numRetries: 5}, compression: [{type: Gzip}]") +
				manifest("BackendTrafficPolicy", "shop/t", onRoute+"mergeType: StrategicMerge, retry: {}, compression: [{type: Brotli}]"),
			want: []string{"attempts:5", "attempts:2", "algorithms:[Brotli,Gzip]"},
		},
		"a login gets the claims of jwt": {
			input: proxyWith("") + shop + manifest("SecurityPolicy", "shop/s", onRoute+login+", jwt: {providers: [{"+provider+", extractFrom: {cookies: [id]}}]}, authorization: {rules: ["+allowGroup("a")+","+allowGroup("b")+"]}"),
			want:  []string{"name:app}],oidc:{", "requiredClaims:[{claim:groups,values:[a,b]}]", "logoutPath:/logout", "allowExternalNames:true"},
		},
		"a login with both endpoints and keys discovers nothing": {
			input: loginAt(`authorizationEndpoint: "https://id.example.com/a", tokenEndpoint: "https://id.example.com/t"`),
			want:  []string{"oidc:{issuer:https://id.example.com,authorizationEndpoint:", "backendRef:{name:app,port:80}"},
		},
		"a login with one endpoint keeps the backend for discovery": {
			input: loginAt(`authorizationEndpoint: "https://id.example.com/a"`),
			want:  []string{"oidc:{issuer:https://id.example.com,backendRef:{name:app,port:80}"},
		},
		"an address in place of a token denies until the user accepts it": {
			input: shop + manifest("SecurityPolicy", "shop/s", onRoute+"jwt: {optional: true, providers: [{"+provider+"}]}, "+
				"authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.0.0.0/8]}}, "+allowGroup("a")+"]}"),
			want: []string{"satisfy:Any", "name:app}]," + denial}, absent: "public",
		},
		"a method overtakes a header": {input: headerOrMethod, want: []string{"spec.rules[1]: can take requests that also match spec.rules[0]"}},
		"a method must not overtake a protected rule": {
			input: headerOrMethod + manifest("SecurityPolicy", "shop/s", strings.Replace(onRoute, "app", "app, sectionName: a", 1)+basic),
			want:  []string{"sectionName:b}]," + denial}, absent: "sectionName:a}]," + denial,
		},
		"exclusive matches have no order": {
			input: web + appWith("{matches: [{path: {value: /a}, method: GET}], "+toApp+"}, {matches: [{path: {value: /a/}, method: PUT}]}"), absent: "can take",
		},
		"unmatched requests stay on their host": {
			input: shop + strings.Replace(pages, "{backendRefs", "{matches: [{path: {value: /a}}], backendRefs", 1) + manifest("SecurityPolicy", "infra/s", onGateway+basic),
			want:  []string{"name:pages-unmatched}],directResponse:{statusCode:404"},
		},
		"a host with a rule for all requests needs no other": {input: shop + pages, absent: "unmatched"},
		"a page from a route":                                {input: shop + pages + fetch, want: []string{"codes:[503],backendRef:{name:pages,port:80},path:/503"}},
		"a page from a protected route": {
			input: shop + pages + fetch + manifest("SecurityPolicy", "infra/s", onGateway+basic),
			want:  []string{"error: BackendTrafficPolicy/shop/t: spec.responseOverride[0].redirect"}, absent: "errorPages:",
		},
		"a grant is carried over": {
			input: shop + remoteCheck + manifest("ReferenceGrant", "id/g", "from: [{group: "+group+`, kind: SecurityPolicy, namespace: shop}], to: [{group: "", kind: Service}]`),
			want:  []string{"pathPrefix:/check", "kind:AuthPolicy,namespace:shop}]"},
		},
		"no grant is invented":      {input: shop + remoteCheck, want: []string{"has no ReferenceGrant"}, absent: "kind:ReferenceGrant"},
		"a route outside the input": {input: manifest("SecurityPolicy", "shop/s", onRoute+basic), want: []string{"name:app}],basic:"}},
		"a route leaves the new Gateway when it needs a copy": {
			input: strings.Replace(shop, "parentRefs: [", "parentRefs: [{name: web-aether, namespace: infra}, ", 1) + manifest("SecurityPolicy", "shop/s", onRoute+"cors: {}, "+basic),
			want:  []string{"parentRefs:[{namespace:infra,name:web}]", "name:app-aether}],basic:"},
		},
		"a merge inherits the rules below its own default": {
			input: shop + manifest("SecurityPolicy", "infra/s", onGateway+"authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.0.0.0/8]}}]}") +
				manifest("SecurityPolicy", "shop/s", onRoute+"mergeType: JSONMerge, authorization: {defaultAction: Deny}"),
			want: []string{"name:app}],clientIP:{allow:[10.0.0.0/8]}"},
		},
		"a gRPC check denies until its headers are listed": {
			input: shop + manifest("SecurityPolicy", "shop/s", onRoute+"extAuth: {grpc: {"+toApp+"}, contextExtensions: [{name: a, value: b}]}"),
			want:  []string{"contextExtensions:{a:b}", "name:app}]," + denial}, absent: "public",
		},
		"a ListenerSet": {
			input: web + manifest("ListenerSet", "shop/set", "parentRef: {name: web, namespace: infra}, listeners: ["+tlsListener("a", "HTTPS")+"]") +
				manifest("SecurityPolicy", "shop/s", "targetSelectors: [{kind: ListenerSet}], "+basic),
			want: []string{"kind:ListenerSet,name:set-aether}],basic:"},
		},
		"merged Gateways keep their policies apart": {
			input: proxyWith("mergeGateways: true") + web + manifest("Gateway", "a/own", "gatewayClassName: eg, listeners: ["+tlsListener("a", "HTTPS")+"]") +
				manifest("SecurityPolicy", "infra/s", onGateway+basic),
			want: []string{"kind:ListenerSet", "sectionName:http}],basic:", "values:[a]"},
		},
		"proxies": {
			input: web + proxyWith(`shutdown: {drainTimeout: 3m}, provider: {kubernetes: {envoyHpa: {maxReplicas: 4}, envoyService: {annotations: {a: b, lbipam.cilium.io/ips: 192.0.2.1}, `+
				`patch: {value: {spec: {loadBalancerSourceRanges: [10.0.0.0/8]}}}}, envoyDeployment: {pod: {topologySpreadConstraints: `+
				`[{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: envoy}}}]}}}}`),
			want: []string{"drainSeconds:180", "maxReplicas:4", "annotations:{a:b}", "loadBalancerSourceRanges:[10.0.0.0/8]", "gateway-name:web-aether"},
		},
		"an unknown patch keeps the Service internal": {
			input: web + proxyWith("provider: {kubernetes: {envoyService: {patch: {value: {metadata: {annotations: {internal: a}}}}}}}"),
			want:  []string{"type:ClusterIP"}, absent: "LoadBalancer",
		},
		"client certificates for one listener": {
			input: twoHosts + manifest("ClientTrafficPolicy", "infra/c", onListener+"tls: {ecdhCurves: [P-384], clientValidation: {caCertificateRefs: [{name: ca}]}}"),
			want:  []string{"clientCertificates:[{hostname:b.example.com", "curves:[P-384]", "have different values"},
		},
		"client certificates add no curves": {
			input: twoHosts + manifest("ClientTrafficPolicy", "infra/c", onGateway+"tls: {clientValidation: {caCertificateRefs: [{name: ca}]}}"),
			want:  []string{"curves:[X25519MLKEM768,X25519,P-256]"},
		},
		"a rewrite does not restore the settings that a policy replaces": {
			input: web + appWith(`{filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplaceFullPath, replaceFullPath: "/?a"}}}], `+toApp+"}") +
				manifest("BackendTrafficPolicy", "shop/t", onRoute+"retry: {}"),
			want: []string{"binding:true"}, absent: "merge:true",
		},
		"a rule without backends gets no CORS filter": {
			input: web + appWith("{}") + manifest("SecurityPolicy", "shop/s", onRoute+"cors: {}"), absent: "type:CORS",
		},
		"a pinned client certificate": {
			input: twoHosts + manifest("ClientTrafficPolicy", "infra/c", onListener+"tls: {clientValidation: {caCertificateRefs: [{name: ca}], spkiHashes: [a]}}"),
			want:  []string{"sectionName:b}]," + denial}, absent: "sectionName:a",
		},
		"a listener must not start to trust proxies": {
			input: twoHosts + manifest("ClientTrafficPolicy", "infra/c", onListener+"clientIPDetection: {xForwardedFor: {numTrustedHops: 1}}"),
			want:  []string{"sectionName:a}]," + denial}, absent: "sectionName:b",
		},
		"a TCPRoute behind TLS": {
			input: webWith(tlsListener("b", "TLS")) + tcp + manifest("BackendTrafficPolicy", "infra/t", onGateway+"proxyProtocol: {version: V2}"),
			want:  []string{"hostnames:[b.example.com]", "kind:TLSRoute,name:db-aether}],proxyProtocol:{version:V2}"},
		},
		"a restricted TCPRoute": {
			input: webWith("{name: b, protocol: TCP, port: 5432}") + tcp + manifest("SecurityPolicy", "infra/s", onGateway+"authorization: {}"),
			want:  []string{"is not attached"}, absent: "kind:TCPRoute",
		},
		"a Backend with a name": {
			input: web + appWith("{backendRefs: [{group: "+group+", kind: Backend, name: s3}]}") +
				manifest("Backend", "shop/s3", "endpoints: [{fqdn: {hostname: s3.example.com, port: 443}}], tls: {wellKnownCACertificates: System}"),
			want: []string{"externalName:s3.example.com", "wellKnownCACertificates:System,hostname:s3.example.com", "backendRefs:[{name:s3-aether,port:443}]"},
		},
		"an unknown filter stays": {
			input: web + appWith("{filters: [{type: ExtensionRef, extensionRef: {group: "+group+", kind: HTTPRouteFilter, name: f}}], "+toApp+"}") +
				manifest("HTTPRouteFilter", "shop/f", "credentialInjection: {}"),
			want: []string{"type:ExtensionRef", "responds with 500"}, absent: "app-aether",
		},
		"limits and probes": {
			input: shop + manifest("BackendTrafficPolicy", "shop/t", onRoute+"healthCheck: {active: {type: HTTP, timeout: 9s, http: {path: /ok}}}, rateLimit: {global: {rules: [{limit: {requests: 1, unit: Year}}]}, "+
				"local: {rules: [{clientSelectors: [{sourceCIDR: {type: Distinct, value: 0.0.0.0/0}}], limit: {requests: 5, unit: Minute}}]}}"),
			want: []string{"requests:5,unit:Minute,per:ClientAddress", "timeout: becomes 5 s", "error: BackendTrafficPolicy/shop/t: spec.rateLimit.global"}, absent: denial,
		},
		"global limits": {
			input: shop + manifest("BackendTrafficPolicy", "shop/t", onRoute+"rateLimit: {type: Global, global: {rules: ["+
				"{clientSelectors: [{headers: [{name: x-account, type: Distinct}]}], limit: {requests: 5, unit: Day}, cost: {request: {from: Number, number: 1}}},"+
				"{limit: {requests: 9, unit: Second}, shared: true}]}}"),
			want:   []string{"requests:5,unit:Day,per:Header,header:x-account,shared:true", "requests:9,unit:Second,shared:true", "each route has its own count", "rateLimitStore.address"},
			absent: "error:",
		},
		"global limits that would reject other requests": {
			input: shop + manifest("BackendTrafficPolicy", "shop/t", onRoute+"rateLimit: {global: {rules: ["+
				"{clientSelectors: [{headers: [{name: x-account, type: Distinct}], path: {value: /login}}], limit: {requests: 5, unit: Hour}},"+
				"{limit: {requests: 5, unit: Hour}, cost: {response: {from: Metadata, metadata: {namespace: ai, key: tokens}}}},"+
				"{limit: {requests: 5, unit: Hour}, shadowMode: true}, {limit: {requests: 0, unit: Hour}}]}}"),
			want: []string{"rules[0].clientSelectors", "rules[1].cost", "rules[2].shadowMode", "rules[3].limit.requests"}, absent: "rateLimits:",
		},
		"an extension and a patch": {
			input: shop + manifest("EnvoyExtensionPolicy", "shop/e", onRoute+"lua: [{}]") + manifest("EnvoyPatchPolicy", "infra/p", "jsonPatches: []"),
			want:  []string{"name:app}]," + denial, "error: EnvoyPatchPolicy/infra/p"}, absent: "public",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, c.input)
			missing := slices.DeleteFunc(c.want, func(want string) bool { return strings.Contains(got, want) })
			if absent := cmp.Or(c.absent, "error: "); len(missing) > 0 || strings.Contains(got, absent) {
				t.Errorf("want %q and no %q in:\n%s", missing, absent, got)
			}
		})
	}
}

func TestInconvertibleChecksDeny(t *testing.T) {
	const jwt = "jwt: {providers: [{" + provider + "}]}, "
	specs := map[string]string{
		"unknown-field":      "csrf: {}",
		"wrong-type":         "basicAuth: true, mergeType: [a]",
		"malformed-range":    "authorization: {defaultAction: Allow, rules: [{action: Deny, principal: {clientCIDRs: [office]}}]}",
		"empty-range":        `authorization: {defaultAction: Allow, rules: [{action: Deny, principal: {clientCIDRs: [""]}}]}`,
		"no-principal":       "authorization: {rules: [{action: Allow}]}",
		"denied-method":      "authorization: {defaultAction: Allow, rules: [{action: Deny, operation: {methods: [PUT]}, principal: {clientCIDRs: [10.0.0.0/8]}}]}",
		"denied-claim":       jwt + "authorization: {defaultAction: Allow, rules: [{action: Deny, principal: {jwt: {provider: p, scopes: [a]}}}]}",
		"address-or-claim":   jwt + "authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.0.0.0/8]}}, " + allowGroup("a") + "]}",
		"claims-without-jwt": "authorization: {rules: [" + allowGroup("a") + "]}",
		"optional-token":     "jwt: {optional: true, providers: [{" + provider + "}]}",
		"login-and-token":    jwt + login,
		"two-credentials":    jwt + basic,
		"foreign-secret":     "basicAuth: {users: {name: users, namespace: other}}",
		"missing-client-id":  strings.Replace(login, "clientID: shop", "clientIDRef: {name: s}", 1),
		"key-in-query":       "apiKeyAuth: {credentialRefs: [{name: s}], extractFrom: [{params: [key]}]}",
		"check-of-the-body":  "extAuth: {bodyToExtAuth: {}, http: {" + toApp + "}}",
		"invalid-result":     "basicAuth: {users: {name: users}, forwardUsernameHeader: host}",
	}
	input := web
	for name, spec := range specs {
		input += manifest("HTTPRoute", "infra/"+name, "parentRefs: [{name: web}], hostnames: ["+name+".example.com], rules: [{"+toApp+"}]")
		input += manifest("SecurityPolicy", "infra/"+name, strings.Replace(onRoute, "app", name, 1)+spec)
	}
	got := convert(t, input)
	for name := range specs {
		if !strings.Contains(got, "name:"+name+"}],"+denial) || !strings.Contains(got, "error: SecurityPolicy/infra/"+name) {
			t.Errorf("%s lacks a denial or an error", name)
		}
	}
}

func TestAddressListsDecideLikeOrderedRules(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	actions := []string{"Allow", "Deny"}
	address := func(n int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(n)}) }
	for range 300 {
		in := &authorization{DefaultAction: actions[random.IntN(2)], Rules: make([]authorizationRule, random.IntN(6))}
		for i := range in.Rules {
			in.Rules[i].Action = actions[random.IntN(2)]
			in.Rules[i].Principal.ClientCIDRs = []netip.Prefix{netip.PrefixFrom(address(random.IntN(16)), 28+random.IntN(5))}
		}
		var b authBuilder
		b.convertAuthorization(securitySpec{Authorization: in})
		lists := ptr.Deref(b.out.ClientIP, configv1.ClientIPFilter{})
		for n := range 17 {
			want := in.DefaultAction
			for _, r := range slices.Backward(in.Rules) {
				if r.Principal.ClientCIDRs[0].Contains(address(n)) {
					want = r.Action
				}
			}
			contains := func(c configv1.CIDR) bool { return netip.MustParsePrefix(string(c)).Contains(address(n)) }
			allowed := (lists.Allow == nil || slices.ContainsFunc(lists.Allow, contains)) && !slices.ContainsFunc(lists.Deny, contains)
			if allowed != (want == "Allow") {
				t.Fatalf("%+v becomes %+v, but %s should get %s", in, lists, address(n), want)
			}
		}
	}
}
