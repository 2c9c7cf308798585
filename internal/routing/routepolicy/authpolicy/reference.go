package authpolicy

import (
	"bytes"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
)

// secret passes the first of the entries that a Secret has to parse, or records why it cannot.
func (c *compiler) secret(path string, ref configv1.AuthObjectReference, entries []string, parse func([]byte) error) {
	from := source{path: path, kind: object.Secret, name: string(ref.Name), entry: strings.Join(entries, " or "), reason: configv1.AuthPolicyReasonInvalidSecretRef}
	if s, exists := c.env.Secret(from.name); exists {
		from.exists = true
		for _, entry := range slices.Backward(entries) {
			if value, has := s.Data[entry]; has {
				from.entry, from.value = entry, value
			}
		}
	}
	c.read(from, parse)
}

// userEntries is like secret for a Secret that has a password hash under the name of each user.
func (c *compiler) userEntries(path string, ref configv1.AuthObjectReference, parse func([]byte) error) {
	from := source{path: path, kind: object.Secret, name: string(ref.Name), entry: "for a user", reason: configv1.AuthPolicyReasonInvalidSecretRef}
	if s, exists := c.env.Secret(from.name); exists {
		from.exists = true
		for _, user := range slices.Sorted(maps.Keys(s.Data)) {
			from.value = fmt.Appendf(from.value, "%s:%s\n", user, bytes.TrimSpace(s.Data[user]))
		}
	}
	c.read(from, parse)
}

// configMap is like secret for a ConfigMap.
func (c *compiler) configMap(path string, ref configv1.AuthObjectReference, entry string, parse func([]byte) error) {
	from := source{path: path, kind: object.ConfigMap, name: string(ref.Name), entry: entry, reason: configv1.AuthPolicyReasonInvalidConfigMapRef}
	if m, exists := c.env.ConfigMap(from.name); exists {
		from.exists, from.value = true, m.BinaryData[entry]
		if text, isText := m.Data[entry]; isText {
			from.value = []byte(text)
		}
	}
	c.read(from, parse)
}

// source is an entry of a Secret or ConfigMap.
type source struct {
	path        string // the reference's field path
	kind        object.Kind
	name, entry string
	reason      string // for ResolvedRefs
	exists      bool
	value       []byte
}

// read never uses the last good version of an invalid object, which may have a user or key that the
// invalid version removes.
func (c *compiler) read(from source, parse func([]byte) error) {
	var why string
	switch rejection := c.env.RejectionOf(from.kind, from.name); {
	case rejection != "":
		why = "was rejected: " + rejection
	case !from.exists:
		why = "does not exist"
	case len(from.value) == 0:
		why = "has no entry " + from.entry + ", or that entry is empty"
	default:
		err := parse(from.value)
		if err == nil {
			return
		}
		why = fmt.Sprintf("has an invalid entry %s: %v", from.entry, err)
	}
	c.unresolved(from.path, condition.Problemf(from.reason, "%s %s/%s %s", from.kind, c.policy.Namespace, from.name, why))
}

// discovery resolves the location of an issuer's metadata, if it is needed.
func (c *compiler) discovery(path string, issuer configv1.JWTValue, spec configv1.IssuerDiscovery, needed bool) auth.Discovery {
	if !needed {
		if spec != (configv1.IssuerDiscovery{}) {
			c.reject(path, "discoveryURL and backendRef have no effect, because nothing is left to discover; remove them")
		}
		return auth.Discovery{}
	}
	field, at := "discoveryURL", configv1.AuthEndpoint{URL: spec.DiscoveryURL, BackendRef: spec.BackendRef}
	if at.URL == "" {
		field, at.URL = "issuer", configv1.AuthURL(auth.DiscoveryURL(string(issuer)))
	}
	return auth.Discovery{Endpoint: c.endpoint(path, field, at), OtherHosts: c.env.ExternalNames()}
}

// endpoint resolves the URL in the named field under path, and the backendRef next to it.
func (c *compiler) endpoint(path, field string, spec configv1.AuthEndpoint) auth.Endpoint {
	u := c.url(path+"."+field, spec.URL)
	if u == nil {
		return auth.Endpoint{}
	}
	if spec.BackendRef.Name == "" {
		c.unresolved(path+"."+field, c.env.ExternalHost(u.Hostname()))
		return auth.Endpoint{URL: string(spec.URL)}
	}
	cluster, problem := c.env.Endpoint(spec.BackendRef, u)
	c.unresolved(path+".backendRef", problem)
	return auth.Endpoint{URL: string(spec.URL), Cluster: cluster}
}

// url parses a URL. It returns nil if the URL is absent, or if it is invalid, which it records.
func (c *compiler) url(path string, text configv1.AuthURL) *url.URL {
	if text == "" {
		return nil
	}
	u, err := url.Parse(string(text))
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		c.reject(path, "%q is not a valid http or https URL", text)
		return nil
	}
	return u
}
