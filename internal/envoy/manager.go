package envoy

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

const (
	// The prefixes of the names of ECDS resources. No namespace contains a colon.
	managerPrefix = "http:"
	layoutPrefix  = "layout:"

	managerType = "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager"
)

// ServesHTTP reports whether an ECDS resource is one of the [Managers] or a [Layout].
func ServesHTTP(name string) bool {
	return strings.HasPrefix(name, managerPrefix) || strings.HasPrefix(name, layoutPrefix)
}

// Managers holds connection managers as ECDS resources. Envoy processes a whole listener again for each new filter
// chain, and a connection manager would be most of each chain (ADR 0089).
type Managers map[managerKey]*resource.Resource

// managerKey holds everything in which the connection managers of one chain's variants differ.
type managerKey struct {
	direct, untrusted     bool
	requested, unverified bool
	host, label, headers  string
}

func (c chainVariant) managerKey(peers peerGroup) managerKey {
	clients := c.certificates()
	return managerKey{
		direct: peers.direct, untrusted: peers.untrusted, requested: clients.Requested, unverified: clients.Unverified,
		host: clients.Host, label: clients.Label, headers: fmt.Sprint(c.HTTP.CertificateHeaders),
	}
}

// EncodeManagers returns the connection managers of the chain's variants that are one of many. Each is named after its
// content. A change therefore replaces the filter chain, whose open connections would otherwise keep the old settings forever.
func (c Chain) EncodeManagers(proxy ProxyProtocol, origin ...object.Key) (Managers, error) {
	managers := Managers{}
	for _, v := range c.variants() {
		for _, peers := range proxy.httpPeerGroups(c.HTTP.Proxies) {
			key := v.managerKey(peers)
			if !v.OneOfMany || managers[key] != nil {
				continue
			}
			filter, err := v.connectionManager(peers).Filter()
			if err != nil {
				return nil, withOrigin(origin, within("chain "+c.Name, err))
			}
			sum := sha256.Sum256(filter.GetTypedConfig().GetValue())
			name := fmt.Sprintf("%s%s|%x", managerPrefix, c.Name, sum[:12])
			managers[key], err = encode(name, &corev3.TypedExtensionConfig{Name: name, TypedConfig: filter.GetTypedConfig()}, origin)
			if err != nil {
				return nil, err
			}
		}
	}
	return managers, nil
}

func (c Chain) connectionManager(peers peerGroup) hcm.Config {
	return hcm.Config{
		Table:         c.Name,
		PerHost:       c.PerHost && !c.FollowsLayout,
		FollowsLayout: c.FollowsLayout,
		AccessLog:     c.AccessLog,
		Collector:     c.Collector,
		TrustedHops:   c.TrustedHops,
		Port:          c.Port,
		AltSvc:        c.AltSvc,
		Settings:      c.HTTP,
		Direct:        peers.direct,
		Untrusted:     peers.untrusted,
		Certificates:  c.certificates(),
	}
}

func (c Chain) certificates() hcm.Certificates {
	return hcm.Certificates{
		Plain: len(c.Secrets) == 0, Requested: c.Clients.Trust != "", Unverified: c.Clients.Optional,
		Host: c.Clients.Host, Hosts: c.Verified, Label: c.Clients.Label,
	}
}

// filters returns the network filters of a chain on a TCP listener.
func (c chainVariant) filters(peers peerGroup) ([]*listenerv3.Filter, error) {
	var p wire.Packer
	var filters []*listenerv3.Filter
	if c.FollowsLayout {
		filters = append(filters, c.layoutFilter(&p))
	}
	if manager := c.Managers[c.managerKey(peers)]; c.OneOfMany && manager != nil {
		// Without a timeout, the listener's previous version serves until the manager has arrived.
		return append(filters, discovered(manager.Name.Name, managerType, 0)), p.Err()
	}
	manager, err := c.connectionManager(peers).Filter()
	p.Check(err)
	return append(filters, manager), p.Err()
}

// discovered returns a network filter whose configuration is an ECDS resource. wait is as for [wire.ADS].
func discovered(name, typeURL string, wait time.Duration) *listenerv3.Filter {
	source := &corev3.ExtensionConfigSource{ConfigSource: wire.ADS(wait), TypeUrls: []string{typeURL}}
	return &listenerv3.Filter{Name: name, ConfigType: &listenerv3.Filter_ConfigDiscovery{ConfigDiscovery: source}}
}

// addAnchor adds a filter chain that no connection matches, if all connection managers are ECDS resources. The proxy
// finds a listener's subscription to the route scopes in an inline manager. That one also makes Envoy reject the
// listener as a whole if it rejects the Gateway's settings, instead of serving chains without a manager.
func (l Listener) addAnchor(m *listenerv3.Listener) error {
	inline := func(c Chain) bool { return !c.OneOfMany || len(c.Managers) == 0 }
	if len(l.Chains) == 0 || slices.ContainsFunc(l.Chains, inline) {
		return nil
	}
	config := l.Chains[0].connectionManager(peerGroup{})
	config.Table = l.Name
	manager, err := config.Filter()
	if err != nil {
		return err
	}
	m.FilterChains = append(m.FilterChains, &listenerv3.FilterChain{Name: l.Name + "|anchor", Filters: []*listenerv3.Filter{manager}})
	return nil
}
