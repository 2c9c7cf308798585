// Package stage runs the HTTP filters of route policies without changing any listener, because a
// listener update would drain the connections of unrelated routes (ADR 0060).
//
// Every connection manager has the same empty composite filter for each [Stage]. A route scope holds the
// complete filter configurations, once each, and a route selects them by name. The filters therefore
// change in the same update as the routes that need them.
package stage

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/wire"
)

// Stage is a position in the HTTP filter chain. Each stage belongs to one policy kind, but [Arrange] can
// move a chain to another.
type Stage uint8

// The stages, in the order in which a request passes them.
const (
	Address      Stage = iota // allows or denies the client's address
	ClientLimit               // limits requests per client address, including those that fail to authenticate
	Login                     // sends browsers to an identity provider
	Authenticate              // verifies credentials
	Authorize                 // decides whether the authenticated client may send the request
	Limit                     // limits the requests that were authorized
	Content                   // limits request bodies and compresses responses; upgrades, such as WebSockets, skip it
	Firewall                  // inspects the requests that are within all limits
	Process                   // lets a service of the user read and change requests and responses
	Restore                   // undoes the changes that such a service may not make
	Buffer                    // collects the whole request body before the backend is contacted; upgrades skip it
	count
)

// These jobs share the place of a stage, because a further stage would cost each second route lookup CPU time.
const (
	GRPCWeb    = Address  // translates gRPC-Web, so that all checks see a gRPC call
	ErrorPages = Address  // replaces error responses, including those of the checks
	Query      = Limit    // rewrites the query after all checks
	Save       = Firewall // records a request for [Restore], and checks the responses of [Process]
)

// Revision numbers the set of stages. A connection that drains from an older listener lacks the later ones.
const Revision = 2

// Since returns the first [Revision] that has the stage.
func (s Stage) Since() int {
	if s > Content {
		return 2
	}
	return 1
}

// String returns the stage's name in Envoy's configuration.
func (s Stage) String() string {
	return [count]string{"address", "client_limit", "login", "authenticate", "authorize", "limit", "content", "firewall", "process", "restore", "buffer"}[s]
}

// filter returns the name of the stage's composite filter.
func (s Stage) filter() string { return FilterName + "." + s.String() }

// FailedOpen returns the log format that gives 1 if the stage's external processor failed, and the request continued.
func (s Stage) FailedOpen() string { return "%FILTER_STATE(" + s.filter() + ":FIELD:failed_open)%" }

// key returns the key of the filter state that names the chain to run. It must differ from the filter's name.
// The ext_proc filter stores an object of another type under that name, and Envoy crashes if a string is there.
func (s Stage) key() string { return "aether.chain." + s.String() }

// Chain holds the filters that a policy runs in one stage. It is immutable and can be compared with
// reflect.DeepEqual.
type Chain struct {
	Stage Stage
	// Name identifies the chain among those of its stage in a route scope. Routes whose chains have the same
	// name share one instance of the filters. Package routepolicy puts the policy's name before it.
	Name string
	// Stateful gives each route and virtual host its own instance, for filters that count requests.
	Stateful bool
	// Footprint estimates the Envoy memory of one instance, in bytes.
	Footprint int64
	// BodyBuffer is the number of bytes of a body that the route must be able to hold. Zero keeps the virtual host's limit.
	BodyBuffer uint64
	// Advisory means that the filters never reject a request.
	Advisory bool
	// Replays marks a filter that streams requests to a service. When it releases an unfinished body, Envoy passes the
	// bytes that later filters have buffered to those filters again.
	Replays bool

	filters   []packedFilter
	condition []byte         // an encoded [wire.Predicate], or nil
	otherwise []packedFilter // These run if the condition fails.
	pauses    bool           // the last filter can pause a request
	small     bool           // see [Chain.Small]
}

// packedFilter is an encoded filter. Unlike a protobuf message, it can be compared.
type packedFilter struct {
	name, typeURL string
	config        []byte
}

// Estimated Envoy memory use, in bytes.
const (
	filterFootprint = 2_000
	byteFootprint   = 4 // per byte of configuration; Envoy stores both the protos and the objects built from them
)

// New validates and encodes the filter-level configurations of one or more HTTP filters.
//
// Only the last filter may pause a request, for example to call another service. When a paused request
// continues, Envoy skips the remaining filters of the chain. No filter may clear the route cache.
func New(s Stage, filters ...wire.Message) (Chain, error) {
	if s >= count || len(filters) == 0 {
		return Chain{}, errors.New("a filter chain needs a known stage and at least one filter")
	}
	var packer wire.Packer
	c := Chain{Stage: s, pauses: mayPause(filters[len(filters)-1])}
	for _, f := range filters {
		config := packer.Pack(f)
		c.filters = append(c.filters, packedFilter{string(f.ProtoReflect().Descriptor().Name()), config.GetTypeUrl(), config.GetValue()})
	}
	c.Footprint = int64(filterFootprint*len(filters) + byteFootprint*len(execute(&packer, c.filters).GetValue()))
	if err := packer.Err(); err != nil {
		return Chain{}, fmt.Errorf("filters of %s: %w", s.filter(), err)
	}
	return c, nil
}

// execute returns the action that runs one or more filters.
func execute(packer *wire.Packer, filters []packedFilter) *anypb.Any {
	var list []*corev3.TypedExtensionConfig
	for _, f := range filters {
		list = append(list, &corev3.TypedExtensionConfig{Name: f.name, TypedConfig: &anypb.Any{TypeUrl: f.typeURL, Value: f.config}})
	}
	if len(list) == 1 {
		return packer.Pack(&compositev3.ExecuteFilterAction{TypedConfig: list[0]})
	}
	return packer.Pack(&compositev3.ExecuteFilterAction{FilterChain: &compositev3.FilterChainConfiguration{TypedConfig: list}})
}

// NeverPausing declares that no filter of the chain pauses the headers of a request, so that [Arrange] may put
// other filters behind it.
func (c Chain) NeverPausing() Chain {
	c.pauses = false
	return c
}

// Digest returns a name that only chains with the same filters have.
func (c Chain) Digest() string {
	sum := sha256.New()
	for _, f := range c.filters {
		fmt.Fprintf(sum, "%s %d %s", f.typeURL, len(f.config), f.config)
	}
	sum.Write(c.condition)
	return base64.RawURLEncoding.EncodeToString(sum.Sum(nil)[:18])
}

// instance returns the name of the chain's instance in a virtual host. A stateful chain counts per host,
// because it could not share its state between the scopes of a table with one scope per host.
func (c Chain) instance(host string) string {
	if c.Stateful {
		return c.Name + "|" + host
	}
	return c.Name
}

// onMatch returns what the stage's composite filter does for a request that selects the chain.
func (c Chain) onMatch(p *wire.Packer) *matchv3.Matcher_OnMatch {
	without := func(prefix string) []packedFilter {
		return slices.DeleteFunc(slices.Clone(c.filters), func(f packedFilter) bool { return strings.HasPrefix(f.name, prefix) })
	}
	run := func(filters []packedFilter) *matchv3.Matcher_OnMatch {
		return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{
			Action: &xdscorev3.TypedExtensionConfig{Name: c.Name, TypedConfig: execute(p, filters)},
		}}
	}
	own, fallback := without(fallbackPrefix), without(servicePrefix)
	if len(own) == len(c.filters) && len(fallback) == len(c.filters) {
		return run(c.filters)
	}
	present, list := hasAuthService(p, c.Stage), &matchv3.Matcher_MatcherList{}
	if len(own) > 0 {
		list.Matchers = append(list.Matchers, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: present, OnMatch: run(own)})
	}
	if len(fallback) > 0 {
		list.Matchers = append(list.Matchers, &matchv3.Matcher_MatcherList_FieldMatcher{Predicate: wire.Not(present), OnMatch: run(fallback)})
	}
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: &matchv3.Matcher{
		MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: list},
	}}}
}
