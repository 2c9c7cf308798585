package hcm

import (
	"regexp"
	"strconv"
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	headerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/stage"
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
	// The removals come first, because some of them examine every header.
	list := append([]*mutationv3.HeaderMutation{removePrefix(envoyHeaders)}, c.removeAliases()...)
	list = append(list, c.saveOriginals()...)
	list = append(list, c.removeUntrusted()...)
	list = append(list, c.joinHeaders()...)
	list = append(list, c.selectScope()...)
	list = append(list, set(PolicyHeader, strconv.Itoa(stage.Revision), add))
	list = append(list, c.setForwardedURL()...)
	peer := "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"
	if c.Direct {
		peer = "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"
	}
	list = append(list, set(forwardedFor, peer, add))
	list = append(list, c.prepareClientAddress()...)
	list = append(list, c.setCertificateHeaders()...)
	if c.Collector {
		list = append(list, hideTrace()...)
	}
	config, err := wire.Pack(&headerv3.HeaderMutation{Mutations: list})
	return &corev3.TypedExtensionConfig{
		Name:        "envoy.http.early_header_mutation.header_mutation",
		TypedConfig: config,
	}, err
}

// OriginalRequestID holds the client's X-Request-ID, which Envoy replaces, if IngressNginx is set.
const OriginalRequestID = "x-original-request-id"

// saveOriginals copies the client's values of headers that the proxy replaces.
func (s Settings) saveOriginals() (list []*mutationv3.HeaderMutation) {
	if !s.IngressNginx {
		return nil
	}
	for _, name := range []string{"forwarded-for", "forwarded-host", "request-id"} {
		list = append(list, set("x-original-"+name, "%REQ(x-"+name+")%", overwrite))
	}
	return list
}

// joinHeaders replaces the lines of a header with one, because Envoy's routes match each line separately.
func (s Settings) joinHeaders() (list []*mutationv3.HeaderMutation) {
	for _, name := range s.JoinedHeaders {
		list = append(list, set(name, celFormat(requestHeader(name)), corev3.HeaderValueOption_OVERWRITE_IF_EXISTS))
	}
	return list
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
	list := []*mutationv3.HeaderMutation{removeMatching(wire.String(aliases.String(), true))}
	for i, name := 0, s.Proxies.Header; i < len(name); i++ {
		if name[i] == '-' { // as the first underscore
			list = append(list, removeMatching(wire.String(name[:i]+"_"+spellings(name[i+1:]), true)))
		}
	}
	return list
}

// spellings returns a regex for a header name in which underscores may replace hyphens.
func spellings(name string) string { return strings.ReplaceAll(name, "-", "[-_]") }

// removeSpellings removes a header, and the names that a backend may mistake for it.
func (s Settings) removeSpellings(name string) *mutationv3.HeaderMutation {
	if s.Underscores != AllowUnderscores {
		return remove(name)
	}
	return removeMatching(wire.String(spellings(name), true))
}

// removeUntrusted removes the forwarding headers that the peer may not supply.
func (c Config) removeUntrusted() []*mutationv3.HeaderMutation {
	switch {
	case c.addressSource() == fromPeer:
		return c.removeForwardingHeaders()
	case c.Proxies.AddressOnly:
		return []*mutationv3.HeaderMutation{remove(ForwardedHost), remove(forwardedPort), remove(forwardedProto)}
	}
	return nil
}

// removeForwardingHeaders returns mutations that remove forwarding headers, which a client could spoof.
func (s Settings) removeForwardingHeaders() []*mutationv3.HeaderMutation {
	list := []*mutationv3.HeaderMutation{removePrefix(forwardedHeaders), remove("forwarded"), remove("x-real-ip")}
	if s.Proxies.Header != "" {
		list = append(list, remove(s.Proxies.Header))
	}
	return list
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
