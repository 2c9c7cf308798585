// Package calllog receives single requests and connections from Envoy, which streams them over the local xDS socket
// while a runtime key is set (see hcm.CallLog and hcm.TapLog). It stores nothing.
package calllog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	logv3 "github.com/envoyproxy/go-control-plane/envoy/data/accesslog/v3"
	servicev3 "github.com/envoyproxy/go-control-plane/envoy/service/accesslog/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// Entry is a request, or a TCP connection that the application has accepted.
type Entry struct {
	mesh.Call
	Source      netip.AddrPort // the other end of the connection that Envoy has accepted
	Destination netip.Addr     // the pod's address
	GRPC        bool           // the request has a gRPC content type
	Denied      bool           // an enforced AccessPolicy has denied the request
	// Audit is hcm.Allowed or hcm.Denied for a request that the policies in audit mode have checked at its Start.
	Audit     string
	AuditRule string // the Deny rule behind hcm.Denied, if there is one
	Start     time.Time
	// Open means that the request has not ended. It has such an entry every hcm.OpenCallInterval, and one at its end.
	Open bool
}

// Server is Envoy's access log service. It is safe for concurrent use.
type Server struct {
	admin   *envoyadmin.Client
	tap     atomic.Pointer[func(Raw)]
	receive atomic.Pointer[func([]Entry)]
	broken  atomic.Uint64 // invalid messages, and streams that ended with an error
}

// New returns a Server that discards entries until Subscribe is called.
func New(admin *envoyadmin.Client) *Server { return &Server{admin: admin} }

// Register adds the service to a gRPC server.
func (s *Server) Register(g grpc.ServiceRegistrar) { servicev3.RegisterAccessLogServiceServer(g, s) }

// Subscribe sets the function that gets the entries. Each of Envoy's workers calls it on its own goroutine.
func (s *Server) Subscribe(receive func([]Entry)) { s.receive.Store(&receive) }

// SubscribeTap is like Subscribe for the messages of hcm.TapLog.
func (s *Server) SubscribeTap(receive func(Raw)) { s.tap.Store(&receive) }

// Losses returns a number that changes when entries are lost.
func (s *Server) Losses(ctx context.Context) (uint64, error) {
	counters, err := s.admin.Counters(ctx, `^access_logs\.grpc_access_log\.logs_dropped$`)
	n := s.broken.Load()
	for _, dropped := range counters {
		n += dropped
	}
	return n, err
}

// StreamAccessLogs implements the gRPC service.
func (s *Server) StreamAccessLogs(stream servicev3.AccessLogService_StreamAccessLogsServer) error {
	const identifier, logName = 1, 2 // field numbers; only the first message of a stream has them
	for isTap := false; ; {
		var unparsed emptypb.Empty
		err := stream.RecvMsg(&unparsed)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			s.broken.Add(1)
			return err
		}
		m := Raw(unparsed.ProtoReflect().GetUnknown())
		isTap = isTap || string(m.Field(identifier).Field(logName)) == hcm.TapLog
		if !isTap {
			s.receiveCalls(m)
		} else if receive := s.tap.Load(); receive != nil {
			(*receive)(m)
		}
	}
}

func (s *Server) receiveCalls(raw Raw) {
	var m servicev3.StreamAccessLogsMessage
	if proto.Unmarshal(raw, &m) != nil {
		s.broken.Add(1)
	} else if receive := s.receive.Load(); receive != nil {
		(*receive)(entries(&m))
	}
}

// entries omits requests that Envoy could not parse.
func entries(m *servicev3.StreamAccessLogsMessage) (list []Entry) {
	for _, connection := range m.GetTcpLogs().GetLogEntry() {
		if e, complete := entryOf(connection.GetCommonProperties()); complete {
			list = append(list, e)
		}
	}
	for _, request := range m.GetHttpLogs().GetLogEntry() {
		e, complete := entryOf(request.GetCommonProperties())
		headers := request.GetRequest().GetRequestHeaders()
		e.Path, _, _ = strings.Cut(request.GetRequest().GetPath(), "?")
		e.Upgrade, e.GRPC = headers["upgrade"], strings.HasPrefix(headers["content-type"], "application/grpc")
		if complete && e.Method != "" && e.Method != "-" && !request.GetCommonProperties().GetResponseFlags().GetDownstreamProtocolError() {
			list = append(list, e)
		}
	}
	return list
}

func entryOf(common *logv3.AccessLogCommon) (e Entry, complete bool) {
	tags, upstream := common.GetCustomTags(), common.GetUpstreamRemoteAddress().GetSocketAddress()
	to, err := netip.ParseAddrPort(cmp.Or(tags[hcm.CallDestination], net.JoinHostPort(upstream.GetAddress(), fmt.Sprint(upstream.GetPortValue()))))
	e = Entry{Destination: to.Addr().Unmap(), Denied: tags[hcm.CallDecision] == hcm.Denied}
	e.Identity, e.Port, e.Method = identityOf(common), uint32(to.Port()), tags[hcm.CallMethod]
	e.Audit = tags[hcm.CallAudit]
	if rule := tags[hcm.CallAuditRule]; e.Audit == hcm.Denied && rule != hcm.NoRule && rule != hcm.OtherRequests {
		e.AuditRule = rule
	}
	e.Source = sourceOf(common)
	e.Start = common.GetStartTime().AsTime()
	e.Open = common.GetAccessLogType() == logv3.AccessLogType_DownstreamPeriodic
	return e, err == nil && e.Identity != ""
}

func sourceOf(common *logv3.AccessLogCommon) netip.AddrPort {
	remote := common.GetDownstreamRemoteAddress().GetSocketAddress()
	ip, _ := netip.ParseAddr(remote.GetAddress()) // an invalid address matches no connection
	return netip.AddrPortFrom(ip.Unmap(), uint16(remote.GetPortValue()))
}

func identityOf(common *logv3.AccessLogCommon) string {
	for _, name := range common.GetTlsProperties().GetPeerCertificateProperties().GetSubjectAltName() {
		if name.GetUri() != "" {
			return name.GetUri()
		}
	}
	var relayed wrapperspb.StringValue
	_ = common.GetFilterStateObjects()[hcm.CallerKey].UnmarshalTo(&relayed) // the identity is then empty
	return relayed.GetValue()
}
