package bootstrap

import (
	_ "embed"
	"path/filepath"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	routerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

const shedName = "aether_shed"

//go:embed syscalls.lua
var syscallsScript string

//go:embed sockets.lua
var socketsScript string

// smallPagesScript disables transparent huge pages when Envoy loads it. If the allocator releases part of such a page,
// the container is still charged for all of it. An Envoy without the FFI or without prctl still starts.
const smallPagesScript = `pcall(function()
  local PR_SET_THP_DISABLE = 41
  local ffi = require("ffi")
  ffi.cdef("int prctl(int option, long value, long, long, long);")
  ffi.C.prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0)
end)
`

// ShedSocket returns the path at which Envoy lists, shares and aborts its sockets.
func ShedSocket(adminSocket string) string {
	return filepath.Join(filepath.Dir(adminSocket), "shed.sock")
}

// shedListener returns the listener at ShedSocket, which keeps answering during an overload.
func (c Config) shedListener() (*listenerv3.Listener, error) {
	var p wire.Packer
	source := syscallsScript + socketsScript
	if c.MemoryLimit > 0 {
		source += smallPagesScript
	}
	script := p.Pack(&luav3.Lua{DefaultSourceCode: wire.Text(source)})
	manager := &hcmv3.HttpConnectionManager{
		StatPrefix: shedName, CodecType: hcmv3.HttpConnectionManager_HTTP1,
		RouteSpecifier: &hcmv3.HttpConnectionManager_RouteConfig{RouteConfig: &routev3.RouteConfiguration{}},
		HttpFilters: []*hcmv3.HttpFilter{
			{Name: "envoy.filters.http.lua", ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: script}},
			{Name: "envoy.filters.http.router", ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: p.Pack(&routerv3.Router{})}},
		},
	}
	l := &listenerv3.Listener{
		Name: shedName, Address: wire.Pipe(ShedSocket(c.AdminSocket), adminMode), BypassOverloadManager: true, IgnoreGlobalConnLimit: true,
		EnableReusePort: wrapperspb.Bool(false),
		Metadata:        p.WithoutStats(), // its connections must not prolong a drain
		FilterChains: []*listenerv3.FilterChain{{Filters: []*listenerv3.Filter{
			p.Filter("envoy.filters.network.http_connection_manager", manager),
		}}},
	}
	return l, p.Err()
}
