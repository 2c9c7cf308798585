package istio

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

const defaultDomain = "cluster.local"

// settings holds the fields of Istio's meshConfig that affect the result.
type settings struct {
	TrustDomain                   string
	TrustDomainAliases            []string
	AccessLogFile                 string
	PathNormalization             struct{ Normalization string }
	DefaultConfig                 struct{ GatewayTopology topology }
	ExtensionProviders            []extensionProvider
	DefaultServiceExportTo        exportTo
	DefaultVirtualServiceExportTo exportTo
}

type topology struct {
	NumTrustedProxies int32
	ProxyProtocol     *struct{}
}

func (s settings) decodesSlashes() bool {
	return s.PathNormalization.Normalization == "DECODE_AND_MERGE_SLASHES"
}

// trustDomains returns the mesh's own trust domain first.
func (s settings) trustDomains() []string {
	return append([]string{cmp.Or(s.TrustDomain, defaultDomain), defaultDomain}, s.TrustDomainAliases...)
}

func (c *converter) readSettings() {
	for _, kind := range []object.Kind{"IstioOperator", "Istio", "IstioRevision", "IstioRevisionTag", "IstioCNI", "ZTunnel", "ProxyConfig"} {
		for _, s := range c.Subjects(kind) {
			s.Differs("", "installs or tunes Istio itself; only a meshConfig is read, so set resources and placement in Aether's Helm values")
		}
	}
	if c.Istio.Raw == nil {
		c.Note(migrate.Warning, "the input lacks the ConfigMap istio, so Istio's defaults are assumed: the root namespace istio-system, and unrestricted egress")
		return
	}
	var fields map[string]json.RawMessage
	err := errors.Join(json.Unmarshal(c.Istio.Raw, &c.settings), json.Unmarshal(c.Istio.Raw, &fields))
	if err != nil {
		c.Note(migrate.Error, "the settings in %s are malformed: %v", c.Istio.Source, err)
	}
	unread := slice.Where(key.Sorted(fields, strings.Compare), func(name string) bool {
		_, declared := reflect.TypeFor[settings]().FieldByNameFunc(func(field string) bool { return strings.EqualFold(field, name) })
		return !declared && name != "rootNamespace" && name != "outboundTrafficPolicy"
	})
	if len(unread) > 0 {
		c.Note(migrate.Warning, "these settings in %s are not converted: %s", c.Istio.Source, strings.Join(unread, ", "))
	}
}

// exportTo lists the namespaces that see an object.
type exportTo []string

func (e exportTo) or(byDefault exportTo) exportTo {
	if len(e) == 0 {
		return byDefault
	}
	return e
}

func (e exportTo) includes(own, other string) bool {
	return len(e) == 0 || slices.Contains(e, "*") || slices.Contains(e, other) || own == other && slices.Contains(e, ".")
}

// splitHost splits a host such as shop/example.com. Without a namespace, it is for all of them.
func splitHost(text, own string) (namespace, host string) {
	namespace, host, qualified := strings.Cut(strings.ToLower(text), "/")
	switch {
	case !qualified:
		return "*", namespace
	case namespace == ".":
		return own, host
	}
	return namespace, host
}

var serviceHost = regexp.MustCompile(`^([-a-z0-9]+)(?:\.([-a-z0-9]+)\.svc(?:\.cluster\.local)?)?$`)

// serviceOf returns the Service that a host names in a namespace.
func serviceOf(host, namespace string) (key.Name, bool) {
	parts := serviceHost.FindStringSubmatch(host)
	if parts == nil {
		return key.Name{}, false
	}
	name := key.Name{Namespace: cmp.Or(parts[2], namespace), Name: parts[1]}
	return name, name.Namespace != ""
}

func hostOf(service key.Name) string {
	return service.Name + "." + service.Namespace + ".svc." + defaultDomain
}
