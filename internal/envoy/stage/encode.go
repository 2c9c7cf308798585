package stage

import (
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	chainv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/filter_chain/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/set_filter_state/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/network/v3"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// FilterName is the name of the HTTP filter that contains all stages.
	FilterName = "aether.policy"

	// selectFilter precedes the stages. It copies the names of a route's chains to the filter state, because
	// Envoy's matchers cannot read the route.
	selectFilter = FilterName + ".select"
)

// Filter returns the configuration of the filter [FilterName], which is the same in every connection manager.
//
// The filter must be enabled there. A request whose route is found only by a second lookup then passes
// all stages, which read their configuration from that route. Scopes disable the filter for other
// requests, unless their route has a chain.
func Filter() (*chainv3.FilterChainConfig, error) {
	var packer wire.Packer
	filters := []*corev3.TypedExtensionConfig{packer.Extension(selectFilter, &statev3.Config{})}
	for s := range count {
		filters = append(filters, packer.Extension(s.filter(), &compositev3.Composite{}))
	}
	return &chainv3.FilterChainConfig{DefaultFilterChain: &chainv3.FilterChain{Filters: filters}}, packer.Err()
}

// Select returns the per-filter configuration with which a route in a virtual host runs the chains. The
// route's scope must have them in its [Set].
func Select(chains []Chain, host string) (map[string]*anypb.Any, error) {
	if isLone(chains) {
		return selectLone(chains)
	}
	names := &statev3.Config{}
	for _, c := range chains {
		name := strings.ReplaceAll(c.instance(host), "%", "%%")
		names.OnRequestHeaders = append(names.OnRequestHeaders, wire.FilterState(c.Stage.key(), "envoy.string", name))
	}
	var packer wire.Packer
	return map[string]*anypb.Any{
		FilterName:   enable(&packer),
		selectFilter: packer.Pack(names),
	}, packer.Err()
}

// enable returns the per-filter configuration that only enables a filter.
func enable(p *wire.Packer) *anypb.Any { return p.Pack(&routev3.FilterConfig{Config: &anypb.Any{}}) }

// Set collects the chains of one route scope. The zero value is empty.
type Set struct {
	Table string // the scope's route table
	// Rerouted means that a request can move to another route of the scope after its filters were created.
	// Every request then passes the stages.
	Rerouted bool

	instances [count]map[string]Chain
	used      bool
	hasLone   bool
}

// Add adds the chains of a route in a virtual host.
func (s *Set) Add(chains []Chain, host string) {
	if isLone(chains) {
		s.hasLone = true
		return
	}
	for _, c := range chains {
		if s.instances[c.Stage] == nil {
			s.instances[c.Stage], s.used = map[string]Chain{}, true
		}
		s.instances[c.Stage][c.instance(host)] = c.bindCounter(s.Table, host)
	}
}

// Encode returns the per-filter configuration of the scope's RouteConfiguration.
func (s *Set) Encode() (map[string]*anypb.Any, error) {
	var packer wire.Packer
	off := packer.Pack(&routev3.FilterConfig{Disabled: true})
	config := map[string]*anypb.Any{FilterName: off}
	if s.hasLone && s.Rerouted {
		config[LoneFilterName] = enable(&packer)
	}
	if !s.used {
		return config, packer.Err()
	}
	if s.Rerouted {
		delete(config, FilterName)
	}
	for at := range count {
		config[at.filter()] = off
		if len(s.instances[at]) == 0 {
			continue
		}
		actions := make(map[string]*matchv3.Matcher_OnMatch, len(s.instances[at]))
		for name, c := range s.instances[at] {
			actions[name] = c.orElse(&packer, nil)
		}
		byName := &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherTree_{MatcherTree: &matchv3.Matcher_MatcherTree{
			Input:    packer.MatcherExtension("chain", &inputv3.FilterStateInput{Key: at.key()}),
			TreeType: &matchv3.Matcher_MatcherTree_ExactMatchMap{ExactMatchMap: &matchv3.Matcher_MatcherTree_MatchMap{Map: actions}},
		}}}
		if at == Content || at == Buffer {
			byName = unlessUpgrade(&packer, consult(byName))
		}
		config[at.filter()] = packer.Pack(&compositev3.CompositePerRoute{Matcher: byName})
	}
	return config, packer.Err()
}
