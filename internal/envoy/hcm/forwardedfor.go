package hcm

import (
	"fmt"
	"regexp"
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
)

const (
	forwardedFor = "x-forwarded-for"

	// maxProxies is the longest chain of proxies whose entries lose their ports, or survive in a shortened list.
	maxProxies = 8

	// maxEntries is the longest list in which Envoy looks for the last untrusted address.
	maxEntries = 20

	// lastEntries matches the peer and the entries of maxProxies proxies, or fewer if one is not ASCII.
	lastEntries = `[\t\x20-\x2b\x2d-\x7e]*(?:,[\t\x20-\x2b\x2d-\x7e]*){0,8}$`

	// lastPort matches every list, and captures all of it except the last port and the brackets before it. An IPv6
	// address without brackets has a recognizable port only if that has five digits.
	lastPort = `^(?:(\C*)(?:(\.\d+):\d+|\[([\w:.]+)\](?::\d+)?|(\w):\d{5}))?(\C*)$`

	// portHint occurs once in each entry that lastPort changes.
	portHint = `(?:\.\d+:\d|\[|\w:\d{5})`

	// addresses matches entries that have the shape of an IP address, up to the end of a list.
	addresses = `(?:(?:\d+\.\d+\.\d+\.\d+|[[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*)(?:[ \t]*,[ \t,]*|$))+$`

	// lastAddresses captures the entries after the last one that is not an address.
	lastAddresses = `(?:^|[ ,])(` + addresses + `)`

	// emptyEntry matches an entry without text, which nginx skips and Envoy rejects.
	emptyEntry = `,[ \t]*,`

	// lastGap captures all of a list except its last run of empty entries.
	lastGap = `^(\C*[\w:])[ \t]*` + emptyEntry + `[ \t,]*(\C*)$`
)

// portsToRemove returns the number of entries at the end of X-Forwarded-For that Envoy may have to parse.
func (c Config) portsToRemove() int {
	switch c.addressSource() {
	case fromHops:
		return min(int(c.TrustedHops), maxProxies)
	case fromRanges:
		return maxProxies
	default:
		return 0
	}
}

// removePorts removes the last n ports from a list of addresses. Each pass is expensive, so a list with up to two
// ports gets only as many passes as it needs.
func removePorts(header string, n int) *mutationv3.HeaderMutation {
	list := requestHeader(header)
	passes := []string{list}
	for i := range n {
		passes = append(passes, extract(passes[i], lastPort, `\1\2\3\4\5`))
	}
	passes[0] = unchanged
	result := passes[n]
	for ports := min(n, 3); ports > 0; ports-- {
		result = choose(matches(list, fmt.Sprintf(`(?:%s\C*){%d}`, portHint, ports)), result, passes[ports-1])
	}
	return set(header, celFormat(result), overwrite)
}

// shortenForwardedFor drops the start of a list that is too long for Envoy. Otherwise a client could add entries
// until Envoy uses the address of the trusted proxy.
func shortenForwardedFor() *mutationv3.HeaderMutation {
	list := requestHeader(forwardedFor)
	tooLong := matches(list, fmt.Sprintf(`(?:,\C*){%d}`, maxEntries))
	return set(forwardedFor, celFormat(choose(tooLong, extract(list, lastEntries, `\0`), unchanged)), overwrite)
}

// stopsAtInvalidEntry reports whether the search for the client ends with the address after an invalid entry, as in
// nginx. Envoy would use the peer's address.
func (c Config) stopsAtInvalidEntry() bool { return c.IngressNginx && c.addressSource() == fromRanges }

// closeLastGap removes the last run of empty entries, such as the one that a trailing comma causes.
func closeLastGap() *mutationv3.HeaderMutation {
	list := requestHeader(forwardedFor)
	return set(forwardedFor, celFormat(choose(matches(list, emptyEntry), extract(list, lastGap, `\1,\2`), unchanged)), overwrite)
}

// dropInvalidEntries drops the last entry that is not an address, and the entries before it.
func dropInvalidEntries() *mutationv3.HeaderMutation {
	list := requestHeader(forwardedFor)
	return set(forwardedFor, celFormat(choose(matches(list, "^"+addresses), unchanged, extract(list, lastAddresses, `\1`))), overwrite)
}

// ForwardedFor predicts the X-Forwarded-For header that routes and backends see, given the list with the peer appended.
func (c Config) ForwardedFor(list string) string {
	if c.addressSource() == fromRanges && strings.Count(list, ",") >= maxEntries {
		list = regexp.MustCompile(lastEntries).FindString(list)
	}
	for range c.portsToRemove() {
		list = regexp.MustCompile(strings.ReplaceAll(lastPort, `\C`, ".")).ReplaceAllString(list, "$1$2$3$4$5")
	}
	if !c.stopsAtInvalidEntry() {
		return list
	}
	list = regexp.MustCompile(strings.ReplaceAll(lastGap, `\C`, ".")).ReplaceAllString(list, "$1,$2")
	if part := regexp.MustCompile(lastAddresses).FindStringSubmatch(list); part != nil {
		return part[1]
	}
	return list
}
