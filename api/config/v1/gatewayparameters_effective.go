package configv1

// Defaults of GatewayParameters.
const (
	DefaultReplicas      int32 = 2
	DefaultMinReplicas   int32 = 2
	DefaultMaxReplicas   int32 = 10
	DefaultTargetCPU     int32 = 70  // percent
	DefaultDrainSeconds  int32 = 600 // seconds
	DefaultTLSMinVersion       = TLS12
	DefaultGatewayMode         = GatewayModeShared
	DefaultRouteScopes         = RouteScopesAuto
	DefaultServiceType         = ServiceTypeLoadBalancer
	DefaultTrafficPolicy       = TrafficPolicyCluster
	DefaultProxyProtocol       = ProxyProtocolOff
)

// EffectiveGatewayParameters merges the parameters of a GatewayClass and a Gateway, and applies
// defaults. Either argument may be nil. Each field comes from the Gateway if set, then from the
// GatewayClass, then from the default. Lists and maps are replaced, not merged. Replicas and
// Autoscaling are alternatives: setting either on the Gateway discards the other on the GatewayClass.
// A GatewayClass that sets AllowExternalNames, AllowUnverifiedTLS or AllowStreamedProcessing to false overrides the Gateway.
//
// Exactly one of Replicas and Autoscaling is set in the result. All other pointers are non-nil, except
// those in lists, IPFamilyPolicy, TrustedProxies, AccessLogs and the fields of PodTemplate,
// which have no defaults, and the backend idle timeout,
// whose default depends on the protocol. The result shares no memory with the arguments.
func EffectiveGatewayParameters(class, gateway *GatewayParametersSpec) *GatewayParametersSpec {
	c, g := orZero(class).DeepCopy(), orZero(gateway).DeepCopy()
	return &GatewayParametersSpec{
		Mode:         pick(DefaultGatewayMode, g.Mode, c.Mode),
		Service:      effectiveService(orZero(c.Service), orZero(g.Service)),
		Dedicated:    effectiveDedicated(orZero(c.Dedicated), orZero(g.Dedicated)),
		Clients:      effectiveClients(orZero(c.Clients), orZero(g.Clients)),
		Backends:     effectiveBackends(orZero(c.Backends), orZero(g.Backends)),
		AccessLogs:   effectiveAccessLogs(c.AccessLogs, g.AccessLogs),
		DrainSeconds: pick(DefaultDrainSeconds, g.DrainSeconds, c.DrainSeconds),
		RouteScopes:  pick(DefaultRouteScopes, g.RouteScopes, c.RouteScopes),
	}
}

func effectiveDedicated(c, g *DedicatedProxies) *DedicatedProxies {
	out := &DedicatedProxies{PodTemplate: effectivePod(orZero(c.PodTemplate), orZero(g.PodTemplate))}
	if g.Replicas != nil || g.Autoscaling == nil && c.Autoscaling == nil {
		out.Replicas = pick(DefaultReplicas, g.Replicas, c.Replicas)
		return out
	}
	cs, gs := orZero(c.Autoscaling), orZero(g.Autoscaling)
	out.Autoscaling = &Autoscaling{
		MinReplicas:                    pick(DefaultMinReplicas, gs.MinReplicas, cs.MinReplicas),
		MaxReplicas:                    pick(DefaultMaxReplicas, gs.MaxReplicas, cs.MaxReplicas),
		TargetCPUUtilizationPercentage: pick(DefaultTargetCPU, gs.TargetCPUUtilizationPercentage, cs.TargetCPUUtilizationPercentage),
	}
	return out
}

func effectivePod(c, g *PodTemplate) *PodTemplate {
	out := *c
	out.Labels = mapOf(g.Labels, c.Labels)
	out.Annotations = mapOf(g.Annotations, c.Annotations)
	out.NodeSelector = mapOf(g.NodeSelector, c.NodeSelector)
	out.Tolerations = listOf(g.Tolerations, c.Tolerations)
	if g.Affinity != nil {
		out.Affinity = g.Affinity
	}
	out.TopologySpreadConstraints = listOf(g.TopologySpreadConstraints, c.TopologySpreadConstraints)
	if g.PriorityClassName != nil {
		out.PriorityClassName = g.PriorityClassName
	}
	if g.Resources != nil {
		out.Resources = g.Resources
	}
	out.Env = listOf(g.Env, c.Env)
	return &out
}

// pick returns the first non-nil pointer, or a pointer to def if all are nil.
func pick[T any](def T, first ...*T) *T {
	for _, p := range first {
		if p != nil {
			return p
		}
	}
	return &def
}

func orZero[T any](p *T) *T {
	if p == nil {
		return new(T)
	}
	return p
}

func mapOf(gateway, class map[string]string) map[string]string {
	if gateway != nil {
		return gateway
	}
	return class
}

func listOf[T any](gateway, class []T) []T {
	if gateway != nil {
		return gateway
	}
	return class
}
