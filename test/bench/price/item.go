package price

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	chainv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/filter_chain/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	earlyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// Item is a filter or setting that can be removed from a Config.
type Item struct {
	Name   string
	remove func(Config) error
}

// Without returns a copy of c that lacks the items.
func (c Config) Without(items ...Item) (Config, error) {
	c = c.clone()
	var err error
	for _, item := range items {
		err = errors.Join(err, item.remove(c))
	}
	return c, err
}

// Filters returns the HTTP filters, except the router and the second lookup, without which requests would fail.
func (c Config) Filters() []Item {
	var items []Item
	filters := c.manager.GetHttpFilters()
	for _, f := range filters[:len(filters)-1] {
		if f.GetName() == hcm.FallbackFilter {
			continue
		}
		items = append(items, setting("filter "+f.GetName(), func(c Config) {
			c.manager.HttpFilters = slices.DeleteFunc(c.manager.HttpFilters, func(o *hcmv3.HttpFilter) bool { return filterName(o) == f.GetName() })
		}))
	}
	return items
}

// filterName returns the name of a filter, or that of its original if it is a copy for the second lookup.
func filterName(f *hcmv3.HttpFilter) string {
	if wrapper := (&chainv3.FilterChainConfig{}); f.GetName() == hcm.FallbackFilter && f.GetTypedConfig().UnmarshalTo(wrapper) == nil {
		return wrapper.GetDefaultFilterChain().GetFilters()[0].GetName()
	}
	return f.GetName()
}

// Items returns every item that a request for the exact host can do without.
func (c Config) Items(host string) ([]Item, error) {
	mutations, err := c.mutations()
	return slices.Concat(c.Filters(), mutations, c.loggers(), settings(), []Item{scopeLookup(host)}), err
}

func setting(name string, remove func(Config)) Item {
	return Item{name, func(c Config) error { remove(c); return nil }}
}

// edit changes the message that is packed in a. m receives the message.
func edit[M proto.Message](a *anypb.Any, m M, change func(M)) error {
	if err := a.UnmarshalTo(m); err != nil {
		return err
	}
	change(m)
	return a.MarshalFrom(m)
}

// mutations returns the early header mutations, except that of the scope lookup.
func (c Config) mutations() ([]Item, error) {
	var items []Item
	all := &earlyv3.HeaderMutation{}
	err := c.earlyMutations().UnmarshalTo(all)
	for _, m := range all.GetMutations() {
		if name := mutationName(m); name != setScope {
			items = append(items, Item{name, func(c Config) error { return c.removeMutation(name) }})
		}
	}
	return items, err
}

const setScope = "set " + hcm.ScopeHeader

func mutationName(m *mutationv3.HeaderMutation) string {
	if header := m.GetAppend().GetHeader(); header != nil {
		return "set " + header.GetKey()
	}
	return "remove " + cmp.Or(m.GetRemove(), m.GetRemoveOnMatch().GetKeyMatcher().GetPrefix()+"*")
}

func (c Config) earlyMutations() *anypb.Any {
	return c.manager.GetEarlyHeaderMutationExtensions()[0].GetTypedConfig()
}

func (c Config) removeMutation(name string) error {
	return edit(c.earlyMutations(), &earlyv3.HeaderMutation{}, func(all *earlyv3.HeaderMutation) {
		all.Mutations = slices.DeleteFunc(all.Mutations, func(m *mutationv3.HeaderMutation) bool { return mutationName(m) == name })
		if len(all.GetMutations()) == 0 {
			c.manager.EarlyHeaderMutationExtensions = nil // Envoy rejects an empty list
		}
	})
}

// loggers returns the access loggers. Those that record the metrics of one feature form one item.
func (c Config) loggers() []Item {
	var items []Item
	for _, l := range c.manager.GetAccessLog() {
		name := loggerName(l)
		if slices.ContainsFunc(items, func(i Item) bool { return i.Name == name }) {
			continue
		}
		items = append(items, setting(name, func(c Config) {
			c.manager.AccessLog = slices.DeleteFunc(c.manager.AccessLog, func(o *accesslogv3.AccessLog) bool { return loggerName(o) == name })
		}))
	}
	return items
}

func loggerName(l *accesslogv3.AccessLog) string {
	if stats := (&statsv3.Config{}); l.GetTypedConfig().UnmarshalTo(stats) == nil {
		return "logger " + stats.GetStatsScope().GetPrefix()
	}
	return "logger " + strings.TrimPrefix(l.GetName(), "envoy.access_loggers.")
}

// settings returns the items of the connection manager, the routes and the cluster that are not extensions.
func settings() []Item {
	never := durationpb.New(0)
	upstream := func(name string, change func(*upstreamv3.HttpProtocolOptions)) Item {
		return Item{name, func(c Config) error {
			return edit(c.cluster.GetTypedExtensionProtocolOptions()[wire.HTTPProtocolOptions], &upstreamv3.HttpProtocolOptions{}, change)
		}}
	}
	return []Item{
		setting("remove internal headers", func(c Config) {
			for _, s := range c.scopes {
				s.RouteConfiguration.RequestHeadersToRemove = nil
			}
		}),
		setting("client address", func(c Config) { c.manager.UseRemoteAddress, c.manager.XffNumTrustedHops = nil, 0 }),
		setting("path normalization", func(c Config) { c.manager.NormalizePath = nil }),
		setting("underscore check", func(c Config) { c.manager.CommonHttpProtocolOptions.HeadersWithUnderscoresAction = 0 }),
		setting("HTTP/1 options", func(c Config) { c.manager.HttpProtocolOptions = nil }),
		setting("request headers timeout", func(c Config) { c.manager.RequestHeadersTimeout = nil }),
		setting("stream timeouts", func(c Config) { c.manager.StreamIdleTimeout, c.manager.StreamFlushTimeout = never, nil }),
		setting("connection idle timeout", func(c Config) { c.manager.CommonHttpProtocolOptions.IdleTimeout = never }),
		upstream("backend idle timeout", func(o *upstreamv3.HttpProtocolOptions) { o.CommonHttpProtocolOptions.IdleTimeout = never }),
		upstream("retry policy", func(o *upstreamv3.HttpProtocolOptions) { o.RetryPolicy = nil }),
		setting("outlier detection", func(c Config) { c.cluster.OutlierDetection = nil }),
		setting("least request balancing", func(c Config) { c.cluster.LbPolicy = clusterv3.Cluster_ROUND_ROBIN }),
	}
}

// scopeLookup is removed by giving the connection manager the routes of the host's scope.
func scopeLookup(host string) Item {
	return Item{"scope lookup", func(c Config) error {
		i := slices.IndexFunc(c.scopes, func(s *routev3.ScopedRouteConfiguration) bool { return strings.HasSuffix(s.GetName(), "|"+host) })
		if i < 0 {
			return errors.New(host + " has no scope of its own")
		}
		c.manager.RouteSpecifier = &hcmv3.HttpConnectionManager_RouteConfig{RouteConfig: c.scopes[i].GetRouteConfiguration()}
		return c.removeMutation(setScope)
	}}
}
