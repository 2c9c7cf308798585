// Package price counts the instructions that Envoy executes per request. It copies the configuration of a
// running instance, and derives variants that each lack one filter or setting.
package price

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	adminv3 "github.com/envoyproxy/go-control-plane/envoy/admin/v3"
	bootstrapv3 "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	filev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/file/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/process/statedir"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// Config is the configuration that the requests to one cluster pass through, in a form that needs no xDS server.
type Config struct {
	bootstrap *bootstrapv3.Bootstrap // without listeners and clusters
	listener  *listenerv3.Listener
	manager   *hcmv3.HttpConnectionManager
	scopes    []*routev3.ScopedRouteConfiguration
	cluster   *clusterv3.Cluster
}

// Capture copies the configuration of a standalone instance with one HTTP listener. It keeps one cluster.
func Capture(ctx context.Context, state statedir.Dir, cluster string) (Config, error) {
	admin := envoyadmin.New(state.AdminSocket())
	defer admin.Close()
	var raw json.RawMessage
	if err := admin.GetJSON(ctx, "/config_dump?include_eds", &raw); err != nil {
		return Config{}, err
	}
	dump := &adminv3.ConfigDump{}
	if err := protojson.Unmarshal(raw, dump); err != nil {
		return Config{}, fmt.Errorf("decode Envoy's configuration dump: %w", err)
	}
	resources, err := dynamicResources(dump)
	if err != nil {
		return Config{}, err
	}
	c := Config{manager: &hcmv3.HttpConnectionManager{}}
	var endpoints *endpointv3.ClusterLoadAssignment
	for _, r := range resources {
		switch m := r.(type) {
		case *listenerv3.Listener:
			c.listener = m
		case *routev3.ScopedRouteConfiguration:
			c.scopes = append(c.scopes, m)
		case *clusterv3.Cluster:
			if m.GetName() == cluster {
				c.cluster = m
			}
		case *endpointv3.ClusterLoadAssignment:
			if m.GetClusterName() == cluster {
				endpoints = m
			}
		}
	}
	if len(c.listener.GetFilterChains()) != 1 || c.cluster == nil || endpoints == nil {
		return Config{}, fmt.Errorf("the instance needs a listener with one filter chain, and the cluster %s with endpoints", cluster)
	}
	for _, group := range endpoints.GetEndpoints() {
		group.LoadBalancingWeight = nil // the dump has 0, which is invalid as input
	}
	c.cluster.ClusterDiscoveryType, c.cluster.EdsClusterConfig, c.cluster.LoadAssignment = nil, nil, endpoints
	c.bootstrap, err = staticBootstrap(ctx, admin, state.Bootstrap())
	return c, errors.Join(err, c.managerFilter().GetTypedConfig().UnmarshalTo(c.manager), c.discardLog())
}

// discardLog redirects the access log, because its directory is removed with the instance.
func (c Config) discardLog() error {
	for _, l := range c.manager.GetAccessLog() {
		if file := (&filev3.FileAccessLog{}); l.GetTypedConfig().MessageIs(file) {
			return edit(l.GetTypedConfig(), file, func(m *filev3.FileAccessLog) { m.Path = os.DevNull })
		}
	}
	return nil
}

func (c Config) managerFilter() *listenerv3.Filter {
	filters := c.listener.GetFilterChains()[0].GetFilters()
	return filters[len(filters)-1]
}

// dynamicResources returns the listeners, scopes, clusters and endpoints that Envoy received over xDS.
func dynamicResources(dump *adminv3.ConfigDump) ([]proto.Message, error) {
	sections, err := unpack(dump.GetConfigs())
	var packed []*anypb.Any
	for _, section := range sections {
		switch s := section.(type) {
		case *adminv3.ListenersConfigDump:
			for _, l := range s.GetDynamicListeners() {
				packed = append(packed, l.GetActiveState().GetListener())
			}
		case *adminv3.ScopedRoutesConfigDump:
			for _, set := range s.GetDynamicScopedRouteConfigs() {
				packed = append(packed, set.GetScopedRouteConfigs()...)
			}
		case *adminv3.ClustersConfigDump:
			for _, c := range s.GetDynamicActiveClusters() {
				packed = append(packed, c.GetCluster())
			}
		case *adminv3.EndpointsConfigDump:
			for _, e := range s.GetDynamicEndpointConfigs() {
				packed = append(packed, e.GetEndpointConfig())
			}
		}
	}
	resources, resourceErr := unpack(packed)
	return resources, errors.Join(err, resourceErr)
}

func unpack(packed []*anypb.Any) ([]proto.Message, error) {
	var list []proto.Message
	for _, a := range packed {
		m, err := a.UnmarshalNew()
		if err != nil {
			return nil, fmt.Errorf("decode %s: %w", a.GetTypeUrl(), err)
		}
		list = append(list, m)
	}
	return list, nil
}

// staticBootstrap reads a bootstrap file, removes its sockets and resources, and fixes the current runtime values.
func staticBootstrap(ctx context.Context, admin *envoyadmin.Client, path string) (*bootstrapv3.Bootstrap, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	m := &bootstrapv3.Bootstrap{}
	if err := protojson.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("decode %s: %w", path, err)
	}
	var runtime struct {
		Entries map[string]struct {
			Value string `json:"final_value"`
		} `json:"entries"`
	}
	if err := admin.GetJSON(ctx, "/runtime", &runtime); err != nil {
		return nil, err
	}
	values := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for key, entry := range runtime.Entries {
		values.Fields[key] = &structpb.Value{}
		if protojson.Unmarshal([]byte(entry.Value), values.GetFields()[key]) != nil {
			values.Fields[key] = structpb.NewStringValue(entry.Value)
		}
	}
	m.LayeredRuntime.Layers = []*bootstrapv3.RuntimeLayer{{Name: "copy", LayerSpecifier: &bootstrapv3.RuntimeLayer_StaticLayer{StaticLayer: values}}}
	m.Admin, m.DynamicResources, m.StaticResources = nil, nil, nil
	m.Watchdogs = nil // Valgrind slows Envoy down enough to trigger them
	return m, nil
}

func (c Config) clone() Config {
	c.listener, c.manager, c.cluster = proto.CloneOf(c.listener), proto.CloneOf(c.manager), proto.CloneOf(c.cluster)
	c.scopes = slices.Clone(c.scopes)
	for i, s := range c.scopes {
		c.scopes[i] = proto.CloneOf(s)
	}
	return c
}

// WithDefaultBootstrap returns c with Envoy's default statistics and without an overload manager.
func (c Config) WithDefaultBootstrap() Config {
	c.bootstrap = &bootstrapv3.Bootstrap{Node: c.bootstrap.GetNode(), LayeredRuntime: c.bootstrap.GetLayeredRuntime()}
	return c
}

// Bootstrap returns the JSON for one Envoy that serves the configurations on consecutive loopback ports.
// Its process-wide settings are those of the first configuration.
func Bootstrap(configs []Config, firstPort int) (string, error) {
	var packer wire.Packer
	m := proto.CloneOf(configs[0].bootstrap)
	m.StaticResources = &bootstrapv3.Bootstrap_StaticResources{}
	for i, original := range configs {
		c := original.clone()
		c.cluster.Name = fmt.Sprintf("%s-%02d", c.cluster.GetName(), i)
		c.inlineRoutes(original.cluster.GetName())
		c.listener.Name = fmt.Sprintf("%s-%02d", c.listener.GetName(), i)
		c.listener.Address = wire.SocketAddress("127.0.0.1", uint32(firstPort+i))
		c.managerFilter().ConfigType = &listenerv3.Filter_TypedConfig{TypedConfig: packer.Pack(c.manager)}
		m.StaticResources.Listeners = append(m.StaticResources.Listeners, c.listener)
		m.StaticResources.Clusters = append(m.StaticResources.Clusters, c.cluster)
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	return string(text), errors.Join(packer.Err(), err)
}

// inlineRoutes moves the scopes with routes to the named cluster into the connection manager, and points
// those routes to c's cluster. The other scopes would only lengthen Envoy's start.
func (c Config) inlineRoutes(cluster string) {
	redirect := func(config *routev3.RouteConfiguration) (used bool) {
		for _, host := range config.GetVirtualHosts() {
			for _, r := range host.GetRoutes() {
				if r.GetRoute().GetCluster() == cluster {
					r.GetRoute().ClusterSpecifier, used = &routev3.RouteAction_Cluster{Cluster: c.cluster.GetName()}, true
				}
			}
		}
		return used
	}
	scoped := c.manager.GetScopedRoutes()
	if scoped == nil {
		redirect(c.manager.GetRouteConfig())
		return
	}
	used := slices.DeleteFunc(c.scopes, func(s *routev3.ScopedRouteConfiguration) bool { return !redirect(s.GetRouteConfiguration()) })
	scoped.Name, scoped.RdsConfigSource = c.cluster.GetName(), nil
	scoped.ConfigSpecifier = &hcmv3.ScopedRoutes_ScopedRouteConfigurationsList{
		ScopedRouteConfigurationsList: &hcmv3.ScopedRouteConfigurationsList{ScopedRouteConfigurations: used},
	}
}
