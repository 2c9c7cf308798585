package hcm

import (
	"regexp"
	"testing"
)

func TestOtherUpgrades(t *testing.T) {
	s := Settings{Upgrades: []string{"ab", "AB/1.1", "a+", "a-", "WebSocket"}}
	other := regexp.MustCompile("^(?:" + s.ignoredUpgrades()[0].GetSafeRegex().GetRegex() + ")$")
	for text, want := range map[string]bool{
		"": true, "a": true, "b": true, "A": true, "abc": true, "abab": true, "ac": true, "bb": true, "xab": true, "a b": true, "ab/1": true,
		"ab/1x1": true, "ab/1.10": true, "aa": true, "a0": true, "websockets": true,
		"ab": false, "AB": false, "aB": false, "ab/1.1": false, "a+": false, "a-": false, "websocket": false,
	} {
		if other.MatchString(text) != want {
			t.Errorf("%q: got %v", text, !want)
		}
	}
}

func TestUpgradesThatBypassRoutesAreInvalid(t *testing.T) {
	for protocol, valid := range map[string]bool{
		"SPDY/3.1": true, "tcp": true, "httpx": true,
		"h2c": false, "H2": false, "HTTP/2.0": false, "TLS/1.3": false, "CONNECT": false, "connect-udp": false,
	} {
		if err := (Settings{Upgrades: []string{protocol}}).Validate(); (err == nil) != valid {
			t.Errorf("%s: got %v", protocol, err)
		}
	}
}
