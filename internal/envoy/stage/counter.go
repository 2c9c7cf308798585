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
	counterName = "counter"
	domainField = 1 // of ratelimitv3.RateLimit
)

// WithCounter appends a filter that counts requests outside Envoy (ADR 0075). Each instance of the chain gets its
// own domain. The filter pauses requests, so it is omitted where [Arrange] has to put other filters behind it.
func (c Chain) WithCounter(filter *ratelimitv3.RateLimit) (Chain, error) {
	filter = proto.CloneOf(filter)
	filter.Domain = counterName // required for validation
	config, err := wire.Pack(filter)
	c.filters = append(slices.Clip(c.filters), packedFilter{name: counterName, typeURL: config.GetTypeUrl(), config: config.GetValue()})
	c.Footprint += int64(filterFootprint + byteFootprint*len(config.GetValue()))
	return c, err
}

// bindCounter returns the chain as it runs in one virtual host of a route table.
func (c Chain) bindCounter(table, host string) Chain {
	isCounter := func(f packedFilter) bool { return f.name == counterName }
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
