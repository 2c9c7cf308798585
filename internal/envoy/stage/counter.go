package stage

import (
	"slices"
	"strings"

	ratelimitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ratelimit/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
)

const (
	counterName       = "counter"
	sharedCounterName = "shared counter"
	domainField       = 1 // of ratelimitv3.RateLimit
)

// WithCounter appends a filter that counts requests outside Envoy (ADR 0075). Each instance of the chain gets its
// own domain. The filter pauses requests, so it is omitted where [Arrange] has to put other filters behind it.
// Arrange tries harder to keep a counter that proxies share.
func (c Chain) WithCounter(filter *ratelimitv3.RateLimit, shared bool) (Chain, error) {
	name := counterName
	if shared {
		name = sharedCounterName
	}
	filter = proto.CloneOf(filter)
	filter.Domain = counterName // required for validation
	config, err := wire.Pack(filter)
	c.filters = append(slices.Clip(c.filters), packedFilter{name: name, typeURL: config.GetTypeUrl(), config: config.GetValue()})
	c.Footprint += int64(filterFootprint + byteFootprint*len(config.GetValue()))
	return c, err
}

// bindCounter returns the chain as it runs in one virtual host of a route table.
func (c Chain) bindCounter(table, host string) Chain {
	isCounter := func(f packedFilter) bool { return f.name == counterName || f.isSharedCounter() }
	if !slices.ContainsFunc(c.filters, isCounter) {
		return c
	}
	last := c.filters[len(c.filters)-1]
	if c.filters = slices.DeleteFunc(slices.Clone(c.filters), isCounter); isCounter(last) {
		// The counts must not depend on how Arrange joined or moved the chain.
		owner, _, _ := strings.Cut(c.Name[strings.LastIndex(c.Name, "+")+1:], "#")
		// The last value of a protobuf field replaces earlier ones.
		last.config = protowire.AppendString(protowire.AppendTag(slices.Clip(last.config), domainField, protowire.BytesType), table+"|"+owner+"|"+host)
		c.filters = append(c.filters, last)
	}
	return c
}

// CounterOwner returns the policy and route in the domain of a counter, without the route table and the host.
func CounterOwner(domain string) string {
	_, rest, _ := strings.Cut(domain, "|")
	return rest[:max(strings.LastIndex(rest, "|"), 0)]
}

func (f packedFilter) isSharedCounter() bool { return f.name == sharedCounterName }

// EndsWithSharedCounter reports whether the chain runs a counter that proxies share.
func (c Chain) EndsWithSharedCounter() bool {
	return len(c.filters) > 0 && c.filters[len(c.filters)-1].isSharedCounter()
}

// OmitsSharedCounter reports whether [Arrange] had to put other filters behind such a counter.
func (c Chain) OmitsSharedCounter() bool {
	i := slices.IndexFunc(c.filters, packedFilter.isSharedCounter)
	return 0 <= i && i < len(c.filters)-1
}

// keepSharedCounters returns a copy of the chains in which no filter can be put behind a shared counter.
func keepSharedCounters(chains []Chain) []Chain {
	chains = slices.Clone(chains)
	for i, c := range chains {
		chains[i].pauses = c.pauses || c.EndsWithSharedCounter()
	}
	return chains
}
