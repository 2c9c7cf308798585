package hcm

import (
	"regexp"
	"strconv"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	headerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

const (
	overwrite = corev3.HeaderValueOption_OVERWRITE_IF_EXISTS_OR_ADD
	add       = corev3.HeaderValueOption_APPEND_IF_EXISTS_OR_ADD
	ifAbsent  = corev3.HeaderValueOption_ADD_IF_ABSENT
)

// earlyMutation returns the request header changes that run before routing. They set ScopeHeader and
// PolicyHeader, and remove forwarding headers unless there are trusted proxies in front.
//
// The peer is appended to X-Forwarded-For here because Envoy's built-in handling would write its own
// address for loopback peers, and would use PROXY headers from untrusted peers. Envoy still sets
// X-Forwarded-Proto.
func (c Config) earlyMutation() (*corev3.TypedExtensionConfig, error) {
	key := ScopeKey(c.Table, AnyHost)
	if c.PerHost {
		key = ScopeKey(c.Table, authority)
	}
	// The removals come first, because some of them examine every header.
	list := append([]*mutationv3.HeaderMutation{removePrefix(envoyHeaders)}, c.removeAliases()...)
	action := ifAbsent
	if c.TrustedHops == 0 {
		action = add // the client's values are already removed
		list = append(list, removeForwardingHeaders()...)
	}
	list = append(list, set(ScopeHeader, key, overwrite), set(PolicyHeader, "1", add), set("x-forwarded-host", authority, action))
	if c.Port != 0 {
		list = append(list, set("x-forwarded-port", strconv.FormatUint(uint64(c.Port), 10), action))
	}
	peer := "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"
	if c.Direct {
		peer = "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"
	}
	list = append(list, set("x-forwarded-for", peer, add))
	if c.Collector {
		list = append(list, hideTrace()...)
	}
	config, err := wire.Pack(&headerv3.HeaderMutation{Mutations: list})
	return &corev3.TypedExtensionConfig{
		Name:        "envoy.http.early_header_mutation.header_mutation",
		TypedConfig: config,
	}, err
}

// forwardedHops returns the position of the client address in X-Forwarded-For, counted from the end, where the
// appended peer is 1. It returns 0 if that is the connection's remote address, which Envoy need not parse again.
func (c Config) forwardedHops() uint32 {
	if c.TrustedHops == 0 && !c.Direct {
		return 0
	}
	return c.TrustedHops + 1
}

// envoyHeaders is the prefix of headers that would let a client control this Envoy or an upstream one.
// Envoy by itself removes only the headers it recognizes.
const envoyHeaders = "x-envoy-"

const forwardedHeaders = "x-forwarded-"

// aliases matches the names with an underscore that a backend may mistake for a forwarding, Envoy or
// framing header.
var aliases = regexp.MustCompile(
	`^(?:x_(?:forwarded|envoy)[-_].*|x-(?:forwarded|envoy)(?:-.*)?_.*|x_real[-_]ip|x-real_ip|content_length|transfer_encoding)$`)

// removeAliases returns the mutations that stop clients from spoofing headers with underscores. They
// also apply behind trusted proxies, which pass such names on unchecked.
func (s Settings) removeAliases() []*mutationv3.HeaderMutation {
	if s.Underscores != AllowUnderscores {
		return nil
	}
	return []*mutationv3.HeaderMutation{removeMatching(wire.String(aliases.String(), true))}
}

// removeForwardingHeaders returns mutations that remove forwarding headers, which a client could spoof.
func removeForwardingHeaders() []*mutationv3.HeaderMutation {
	return []*mutationv3.HeaderMutation{removePrefix(forwardedHeaders), remove("forwarded"), remove("x-real-ip")}
}

func remove(name string) *mutationv3.HeaderMutation {
	return &mutationv3.HeaderMutation{Action: &mutationv3.HeaderMutation_Remove{Remove: name}}
}

func removePrefix(prefix string) *mutationv3.HeaderMutation {
	return removeMatching(&matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: prefix}})
}

func removeMatching(name *matcherv3.StringMatcher) *mutationv3.HeaderMutation {
	return &mutationv3.HeaderMutation{Action: &mutationv3.HeaderMutation_RemoveOnMatch_{
		RemoveOnMatch: &mutationv3.HeaderMutation_RemoveOnMatch{KeyMatcher: name},
	}}
}

func set(name, value string, action corev3.HeaderValueOption_HeaderAppendAction) *mutationv3.HeaderMutation {
	return &mutationv3.HeaderMutation{Action: &mutationv3.HeaderMutation_Append{Append: &corev3.HeaderValueOption{
		Header:       &corev3.HeaderValue{Key: name, Value: value},
		AppendAction: action,
	}}}
}
