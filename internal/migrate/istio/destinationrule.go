package istio

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

type destinationRuleSpec struct {
	Host    string   `json:"host"`
	Subsets []subset `json:"subsets"`
	Policy  struct {
		LoadBalancer   loadBalancer    `json:"loadBalancer"`
		ConnectionPool connectionPool  `json:"connectionPool"`
		TLS            clientTLS       `json:"tls"`
		Outliers       json.RawMessage `json:"outlierDetection" differs:"Aether avoids endpoints after connection failures, but not after error responses"`
	} `json:"trafficPolicy"`
	ExportTo json.RawMessage `json:"exportTo" differs:"the settings apply to the callers in all namespaces"`
}

type subset struct {
	Name   string     `json:"name"`
	Labels labels.Set `json:"labels"`
}

type loadBalancer struct {
	Simple string `json:"simple"`
	Hash   *struct {
		Header   trafficv1.KeyName `json:"httpHeaderName"`
		Query    trafficv1.KeyName `json:"httpQueryParameterName"`
		SourceIP bool              `json:"useSourceIp"`
		Cookie   *struct {
			Name trafficv1.KeyName `json:"name"`
			Path *string           `json:"path"`
			TTL  *metav1.Duration  `json:"ttl"`
		} `json:"httpCookie"`
	} `json:"consistentHash"`
	Locality json.RawMessage `json:"localityLbSetting" differs:"is not converted; see trafficDistribution of the Service"`
}

type connectionPool struct {
	TCP struct {
		MaxConnections int32           `json:"maxConnections"`
		ConnectTimeout json.RawMessage `json:"connectTimeout" differs:"Aether's default applies"`
		Keepalive      json.RawMessage `json:"tcpKeepalive" differs:"Aether's default applies"`
		IdleTimeout    json.RawMessage `json:"idleTimeout" differs:"Aether's default applies"`
	} `json:"tcp"`
	HTTP struct {
		MaxPending    int32           `json:"http1MaxPendingRequests"`
		MaxRequests   int32           `json:"http2MaxRequests"`
		PerConnection json.RawMessage `json:"maxRequestsPerConnection" differs:"Aether's default applies"`
		MaxRetries    json.RawMessage `json:"maxRetries" differs:"Aether's default applies"`
		IdleTimeout   json.RawMessage `json:"idleTimeout" differs:"Aether's default applies"`
		Upgrade       json.RawMessage `json:"h2UpgradePolicy" differs:"the mesh keeps the caller's HTTP version, and a Gateway uses the port's appProtocol"`
	} `json:"http"`
}

type clientTLS struct {
	Mode               string                    `json:"mode"`
	SNI                gatewayv1.PreciseHostname `json:"sni"`
	SubjectAltNames    []string                  `json:"subjectAltNames"`
	CAFile             string                    `json:"caCertificates"`
	InsecureSkipVerify bool                      `json:"insecureSkipVerify"`
}

// originates reports whether Istio adds other TLS than that of the mesh.
func (t clientTLS) originates() bool {
	return !slices.Contains([]string{"", "DISABLE", "ISTIO_MUTUAL"}, t.Mode)
}

const tlsField = "spec.trafficPolicy.tls"

type destinationRule struct {
	*migrate.Subject
	destinationRuleSpec
	traffic  trafficv1.TrafficPolicySpec
	services map[key.Name]*corev1.Service // These Services replace subsets.
	broken   bool                         // Routes must not use the host, because its TLS settings may be lost.
}

// destinationRule returns the oldest of the most specific rules for a Service, or nil.
func (c *converter) destinationRule(service key.Name) *destinationRule {
	found := slice.Where(c.destinations, func(r *destinationRule) bool { return hostname.Covers(r.Host, hostOf(service)) })
	if len(found) == 0 {
		return nil
	}
	return slices.MinFunc(found, func(a, b *destinationRule) int { return hostname.CompareSpecificity(a.Host, b.Host) })
}

func (c *converter) convertDestinations() {
	services := map[key.Name]bool{}
	for _, s := range migrate.All[*corev1.Service](c.Conversion) {
		services[nameOf(s)] = true
	}
	for _, s := range c.Subjects("DestinationRule") {
		r := &destinationRule{Subject: s, services: map[key.Name]*corev1.Service{}}
		valid := s.Decode(&r.destinationRuleSpec)
		r.broken = !valid && bytes.Contains(s.Raw, []byte(`"tls"`))
		r.traffic = trafficv1.TrafficPolicySpec{LoadBalancer: r.loadBalancer(), CircuitBreaker: r.circuitBreaker()}
		name, isService := serviceOf(r.Host, s.Key.Namespace)
		if isService {
			r.Host = hostOf(name)
			services[name] = true
		} else if !reflect.ValueOf(r.traffic).IsZero() {
			s.Differs("spec.host", "the settings apply only to the Services of the input that match")
		}
		if slices.ContainsFunc(c.destinations, func(o *destinationRule) bool { return o.Host == r.Host }) {
			s.Unsupported("spec.host", "an older DestinationRule has the same host; merge the two")
		}
		r.checkTLS(isService)
		if r.broken {
			c.guardHost(s, r.Host)
		}
		c.destinations = append(c.destinations, r)
	}
	for _, name := range key.Sorted(services, key.Name.Compare) {
		if r := c.destinationRule(name); r != nil {
			c.applyRule(r, name, hostOf(name))
		}
	}
}

func (r *destinationRule) checkTLS(isService bool) {
	switch t := r.Policy.TLS; {
	case t.Mode == "DISABLE":
		widens(r.Subject, tlsField, "calls in the mesh get an identity despite DISABLE, %s", gainsIdentity)
	case t.Mode == "ISTIO_MUTUAL":
		r.Differs(tlsField, "the mesh selects mutual TLS itself, and sends plaintext to a pod outside the mesh")
	case !t.originates():
	case !isService || t.Mode != "SIMPLE":
		r.broken = true
		r.Unsupported(tlsField, "the mesh originates no TLS, so the callers of %s must use TLS themselves, or they send plaintext", r.Host)
	default:
		r.Differs(tlsField, "only Gateways originate this TLS, without an identity in the mesh; other callers must use TLS themselves")
	}
}

func (r *destinationRule) loadBalancer() *trafficv1.LoadBalancer {
	const field = "spec.trafficPolicy.loadBalancer"
	types := map[string]trafficv1.LoadBalancerType{
		"ROUND_ROBIN": trafficv1.LoadBalancerRoundRobin, "RANDOM": trafficv1.LoadBalancerRandom,
		"LEAST_REQUEST": trafficv1.LoadBalancerLeastRequest, "LEAST_CONN": trafficv1.LoadBalancerLeastRequest,
	}
	simple, h := r.Policy.LoadBalancer.Simple, r.Policy.LoadBalancer.Hash
	hash := &trafficv1.HashKey{Source: trafficv1.HashClientAddress}
	switch {
	case types[simple] != "":
		return &trafficv1.LoadBalancer{Type: types[simple]}
	case simple != "" && simple != "UNSPECIFIED":
		r.Unsupported(field, "the algorithm %s has no equivalent", simple)
		return nil
	case h == nil:
		return nil
	case h.Header != "":
		hash.Source, hash.Name = trafficv1.HashHeader, &h.Header
	case h.Query != "":
		hash.Source, hash.Name = trafficv1.HashQueryParameter, &h.Query
	case h.Cookie != nil:
		hash.Source, hash.Name = trafficv1.HashCookie, &h.Cookie.Name
		if h.Cookie.TTL != nil {
			hash.GenerateCookie = &trafficv1.GeneratedCookie{Path: h.Cookie.Path, MaxAgeSeconds: optional(int32(h.Cookie.TTL.Seconds()))}
		}
	}
	r.Differs(field, "a key can map to another pod than in Istio")
	return &trafficv1.LoadBalancer{Type: trafficv1.LoadBalancerConsistentHash, Hash: hash}
}

func (r *destinationRule) circuitBreaker() *trafficv1.CircuitBreaker {
	const highest = 65536
	pool := r.Policy.ConnectionPool
	limit := func(n int32) *int32 { return optional(min(n, highest)) }
	out := optional(trafficv1.CircuitBreaker{MaxConnections: limit(pool.TCP.MaxConnections), MaxPendingRequests: limit(pool.HTTP.MaxPending), MaxRequests: limit(pool.HTTP.MaxRequests)})
	if out != nil {
		r.Differs("spec.trafficPolicy.connectionPool", "the callers on a node share the limits, while each pod has its own in Istio")
	}
	return out
}

// applyRule adds the policies for a Service that callers know by a host.
func (c *converter) applyRule(r *destinationRule, service key.Name, host string) {
	if spec := r.traffic; !reflect.ValueOf(spec).IsZero() {
		spec.TargetRefs = []policyTarget{target(object.Service, service.Name, "")}
		r.Add(trafficPolicyKind, service, &trafficv1.TrafficPolicy{Spec: spec})
	}
	if t := r.Policy.TLS; t.originates() && !t.InsecureSkipVerify && !r.broken {
		c.originateTLS(r, service, host)
	}
}
