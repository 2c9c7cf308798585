package hcm

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// upgrades returns the allowed protocols: sorted, unique and in lower case.
func (s Settings) upgrades() []string {
	list := []string{"websocket"}
	for _, protocol := range s.Upgrades {
		list = append(list, strings.ToLower(protocol))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// httpCarriers returns the protocols in which a backend would serve requests that the proxy never saw.
func httpCarriers() []string { return []string{"h2", "h2c", "http", "tls"} }

// forbiddenUpgrades returns the protocols that would let clients bypass routes. The CONNECT types make Envoy a forward proxy.
func forbiddenUpgrades() []string { return append(httpCarriers(), "connect", "connect-udp") }

func isForbiddenUpgrade(protocol string) bool {
	name, _, _ := strings.Cut(strings.ToLower(protocol), "/")
	return slices.Contains(forbiddenUpgrades(), name)
}

// inAnyVersion matches the protocols with and without a version.
func inAnyVersion(protocols []string) (list []*matcherv3.StringMatcher) {
	for _, protocol := range protocols {
		list = append(list,
			&matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Exact{Exact: protocol}, IgnoreCase: true},
			&matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: protocol + "/"}, IgnoreCase: true})
	}
	return list
}

func (s Settings) checkUpgrades() error {
	for _, protocol := range s.upgrades() {
		if isForbiddenUpgrade(protocol) {
			return fmt.Errorf("upgrade to %q would let clients bypass routes", protocol)
		}
	}
	return nil
}

func (s Settings) upgradeConfigs() []*hcmv3.HttpConnectionManager_UpgradeConfig {
	var list []*hcmv3.HttpConnectionManager_UpgradeConfig
	for _, protocol := range s.upgrades() {
		list = append(list, &hcmv3.HttpConnectionManager_UpgradeConfig{UpgradeType: protocol})
	}
	return list
}

// ignoredUpgrades matches the protocols that are not allowed, so that Envoy ignores them (RFC 9110,
// 7.8). By default Envoy would reject the request with 403.
func (s Settings) ignoredUpgrades() []*matcherv3.StringMatcher {
	if s.AnyUpgrade {
		return inAnyVersion(forbiddenUpgrades())
	}
	return []*matcherv3.StringMatcher{wire.String("(?i)"+otherThan(s.upgrades()), true)}
}

// otherThan returns a regex that matches every string except the given ASCII words. RE2 has no
// negation, so the regex follows the trie of the words and lists each way to leave it.
func otherThan(words []string) string {
	suffixes := map[byte][]string{}
	for _, w := range words {
		if w != "" {
			suffixes[w[0]] = append(suffixes[w[0]], w[1:])
		}
	}
	if len(suffixes) == 0 {
		return ".+"
	}
	var initials, branches string
	for _, b := range slices.Sorted(maps.Keys(suffixes)) {
		initial := strings.ReplaceAll(regexp.QuoteMeta(string(b)), "-", `\-`)
		initials += initial
		branches += "|" + initial + otherThan(suffixes[b])
	}
	group := "(?:[^" + initials + "].*" + branches + ")"
	if slices.Contains(words, "") {
		return group
	}
	return group + "?" // no word ends here, so a string that ends here matches
}
