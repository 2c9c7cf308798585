package hcm

import (
	"fmt"
	"strings"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"

	"aether.io/aether/internal/envoy/wire"
)

// hostFilter is the name of the filter that keeps requests for a [VerifiedHost] off other connections.
const hostFilter = "aether.verified_host"

// ChallengePath is the prefix of ACME challenges, which certificate issuers request over plain HTTP.
const ChallengePath = "/.well-known/acme-challenge/"

// Certificates describes how a filter chain's handshake treats client certificates.
type Certificates struct {
	Plain      bool // there is no handshake
	Requested  bool
	Unverified bool   // invalid certificates are accepted
	Host       string // the member of Hosts whose settings the handshake uses, if any
	Hosts      []VerifiedHost
	Label      string // the value of [ClientsHeader], if any
}

// VerifiedHost is a hostname with its own client certificate settings.
type VerifiedHost struct {
	Host     string // valid; exact or "*.x"
	Optional bool   // plain HTTP is served
	Port     uint32 // of the HTTPS listener to which plain HTTP is redirected; 0 if there is none
}

// Status returns the response to a request for the host on a connection, or 0 if the request is routed. The zero
// VerifiedHost stands for all other hosts.
func (c Certificates) Status(h VerifiedHost) uint32 {
	switch {
	case h.Host == c.Host, c.Plain && h.Optional:
		return 0
	case !c.Plain:
		return 421
	case h.Port == 0:
		return 403
	}
	return 308
}

// PortSuffix returns the text that follows the hostname in an HTTPS URL.
func (h VerifiedHost) PortSuffix() string {
	if h.Port == 443 {
		return ""
	}
	return fmt.Sprintf(":%d", h.Port)
}

// hostScript follows the table "hosts", which has a status and a port suffix for each hostname, and under "" for all
// others. It rejects an unusual authority, in which the router might find another hostname than the script.
const hostScript = `function envoy_on_request(handle)
  local headers = handle:headers()
  local host, port = (headers:get(":authority") or ""):lower():match("^([%w._-]*)(.*)$")
  if host == "" or #host > 254 or host:find("..", 1, true) or port ~= "" and not port:find("^:%d*$") then
    return handle:respond({[":status"] = "400"}, nil)
  end
  if host:sub(-1) == "." then
    host = host:sub(1, -2)
  end
  local entry, dot = hosts[host], host:find(".", 2, true)
  while entry == nil and dot do
    entry, dot = hosts["*" .. host:sub(dot)], host:find(".", dot + 1, true)
  end
  entry = entry or hosts[""]
  local status, path, prefix = entry[1], headers:get(":path") or "", "` + ChallengePath + `"
  if status == "0" then
    return
  end
  if status ~= "421" and headers:get(":method") == "GET" and path:sub(1, #prefix) == prefix and path:find("^[%w_-]+$", #prefix + 1) then
    return
  end
  local response = {[":status"] = status}
  if status == "308" then
    response["location"] = "https://" .. host .. entry[2] .. (path:sub(1, 1) == "/" and path or "/")
  end
  handle:respond(response, nil)
end
`

// hostGuard returns the filter that applies [Certificates.Status], or nil if the chain needs none. It is part of
// the filter chain, so that it changes together with the handshake and does not depend on routes (ADR 0043).
func (c Certificates) hostGuard(p *wire.Packer) wire.Message {
	table := fmt.Sprintf(`[""] = {"%d"}`, c.Status(VerifiedHost{}))
	var refused []*predicate
	for _, h := range c.Hosts {
		if c.Host != "" && !strings.HasSuffix(h.Host, strings.TrimPrefix(c.Host, "*")) {
			continue // the entry for all others has the same status
		}
		table += fmt.Sprintf(`, [%q] = {"%d", %q}`, h.Host, c.Status(h), h.PortSuffix())
		if c.Status(h) != 0 {
			name := &matchv3.StringMatcher_Contains{Contains: strings.TrimPrefix(h.Host, "*")}
			refused = append(refused, pseudoHeader(p, "authority", &matchv3.StringMatcher{MatchPattern: name, IgnoreCase: true}))
		}
	}
	script := &luav3.Lua{DefaultSourceCode: wire.Text("local hosts = {" + table + "}\n" + hostScript), SharedVmId: hostFilter}
	switch { // most requests skip the script
	case c.Host != "":
		own := pseudoHeader(p, "authority", &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Exact{Exact: c.Host}})
		return onlyIf(p, wire.Not(own), hostFilter, script)
	case len(refused) == 0:
		return nil
	}
	return onlyIf(p, wire.AnyOf(refused...), hostFilter, script)
}
