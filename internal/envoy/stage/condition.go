package stage

import (
	"errors"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
)

// NewBuffer returns a chain of the stage [Buffer] that runs only for the requests that meet a condition, which may be nil.
func NewBuffer(condition *wire.Predicate, filter wire.Message) (Chain, error) {
	c, err := New(Buffer, filter)
	if err != nil || condition == nil {
		return c, err
	}
	return c.onlyIf(condition)
}

// NewWithUpgrade is like [New], except that upgrades run other filters. [Arrange] cannot join such a chain, so it
// needs a stage of its own.
func NewWithUpgrade(s Stage, filters, upgrade []wire.Message) (Chain, error) {
	c, err := New(s, filters...)
	if err != nil {
		return c, err
	}
	other, err := New(s, upgrade...)
	if err != nil || other.Digest() == c.Digest() {
		return c, err
	}
	c.otherwise = other.filters
	c.Footprint += other.Footprint
	var p wire.Packer
	c, err = c.onlyIf(notUpgrade(&p))
	return c, errors.Join(err, p.Err())
}

func (c Chain) onlyIf(condition *wire.Predicate) (Chain, error) {
	var err error
	c.condition, err = proto.MarshalOptions{Deterministic: true}.Marshal(condition)
	c.Footprint += int64(byteFootprint * len(c.condition))
	return c, err
}

// orElse runs the chain for the requests that meet its condition. other may be nil.
func (c Chain) orElse(p *wire.Packer, other *matchv3.Matcher_OnMatch) *matchv3.Matcher_OnMatch {
	if c.condition == nil {
		return c.onMatch(p)
	}
	condition := &wire.Predicate{}
	p.Check(proto.Unmarshal(c.condition, condition))
	m := wire.When(condition, c.onMatch(p))
	m.OnNoMatch = other
	if c.otherwise != nil {
		c.filters = c.otherwise
		m.OnNoMatch = c.onMatch(p)
	}
	return consult(m)
}

// unlessUpgrade returns a matcher that consults next only for requests that are not upgrades. A filter sees
// the data of an upgraded connection as one endless body. The connection manager has already removed the
// Connection header from all other requests.
func unlessUpgrade(p *wire.Packer, next *matchv3.Matcher_OnMatch) *matchv3.Matcher {
	return wire.When(notUpgrade(p), next)
}

func notUpgrade(p *wire.Packer) *wire.Predicate {
	upgrade := &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: "upgrade"}, IgnoreCase: true}
	return wire.Not(p.HasHeader("upgrade", "connection", upgrade))
}

func consult(m *matchv3.Matcher) *matchv3.Matcher_OnMatch {
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Matcher{Matcher: m}}
}
