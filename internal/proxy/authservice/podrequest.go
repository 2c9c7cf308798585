package authservice

import (
	"context"
	"maps"
	"net/netip"
	"strings"

	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/mesh"
)

// meshPrefix starts the names of the headers that only the mesh may set.
const meshPrefix = "x-aether-"

// callerHeader tells an authorization service the SPIFFE ID of the pod's caller. It also marks the request as a check.
const callerHeader = "x-aether-caller"

// podRequest is a request to a pod, and the results of its checks so far.
type podRequest struct {
	*request
	attributes  *authv3.AttributeContext
	size        int
	caller, pod string // SPIFFE IDs
	destination netip.AddrPort
	isCheck     bool // an agent has sent it to an authorization service, or the caller claims so

	passed   []string  // see [mesh.Call.Passed]
	failures []failure // in the order of the checks
}

// failure is the response for a request that is denied because it has not passed the check of a rule.
type failure struct {
	rule   string
	answer answer
}

func readPodRequest(ctx context.Context, in *authv3.CheckRequest, pod string) *podRequest {
	r := &podRequest{request: readRequest(ctx, in), attributes: in.GetAttributes(), size: proto.Size(in), pod: pod}
	address, callers, _ := strings.Cut(strings.Join(metadata.ValueFromIncomingContext(ctx, auth.CallKey), ""), ",")
	r.destination, _ = netip.ParseAddrPort(address) // no check applies to port 0
	for caller := range strings.SplitSeq(callers, ",") {
		if strings.HasPrefix(caller, "spiffe://") {
			r.caller = caller
		}
	}
	for _, name := range []string{"upgrade", "x-forwarded-proto"} { // Envoy restores the caller's values only after the checks
		r.header.Del(name)
		if saved := r.value(meshPrefix + name); saved != "" {
			r.header.Set(name, saved)
		}
	}
	r.isCheck = r.value(callerHeader) != ""
	maps.DeleteFunc(r.header, isMeshHeader)
	return r
}

func isMeshHeader(name string, _ []string) bool {
	return strings.HasPrefix(strings.ToLower(name), meshPrefix)
}

// call returns the request as the rules see it now.
func (r *podRequest) call() mesh.Call {
	path, _, _ := strings.Cut(r.attributes.GetRequest().GetHttp().GetPath(), "?")
	return mesh.Call{
		Identity: r.caller, Port: uint32(r.destination.Port()), Method: r.Method, Path: path, Upgrade: r.value("upgrade"),
		Headers: r, Passed: r.passed,
	}
}

// Values implements [mesh.Headers].
func (r *podRequest) Values(name string) []string {
	if name == mesh.HostHeader {
		return []string{r.Authority}
	}
	return r.header.Values(name)
}
