package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

const (
	// A silent connection is closed after 15 s. etcd rejects pings that are less than 5 s apart.
	keepaliveTime    = 10 * time.Second
	keepaliveTimeout = 5 * time.Second

	// maxReconnectDelay replaces gRPC's 2 minutes, which exceed the lease's TTL.
	maxReconnectDelay = 3 * time.Second

	// A page of the largest values that etcd accepts by default, 1.5 MiB, fits in one response.
	pageSize         = 64 // keys
	maxResponseBytes = 128 << 20
)

// TLSFiles names the PEM files for mutual TLS with etcd. They are read for each new connection.
type TLSFiles struct {
	CA, Cert, Key string
}

// Load reads the files.
func (f TLSFiles) Load() (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return nil, fmt.Errorf("load the etcd client certificate %s and key %s: %w", f.Cert, f.Key, err)
	}
	text, err := os.ReadFile(f.CA)
	if err != nil {
		return nil, fmt.Errorf("load the etcd CA certificates: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("load the etcd CA certificates: %s contains no valid PEM certificate", f.CA)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, nil
}

// CheckEndpoints returns an error unless there is an endpoint, and each has the form https://host:port.
func CheckEndpoints(endpoints []string) error {
	if len(endpoints) == 0 {
		return errors.New("at least one endpoint is required")
	}
	for _, e := range endpoints {
		u, err := url.Parse(e)
		if err != nil || u.Hostname() == "" || e != "https://"+u.Host {
			return fmt.Errorf("%q is not of the form https://host:port", e)
		}
		if port, err := strconv.ParseUint(u.Port(), 10, 16); err != nil || port == 0 {
			return fmt.Errorf("%q has no port from 1 to 65535", e)
		}
	}
	return nil
}

// mutualTLS is the transport of etcd connections. It loads its files for each handshake.
type mutualTLS struct {
	credentials.TransportCredentials // supplies the methods that need no certificate

	files TLSFiles
}

// Clone implements credentials.TransportCredentials.
func (m mutualTLS) Clone() credentials.TransportCredentials { return m }

// ClientHandshake implements credentials.TransportCredentials. It rejects a server that does not ask for
// the client certificate, because anyone could then write endpoints to it.
func (m mutualTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config, err := m.files.Load()
	if err != nil {
		return nil, nil, err
	}
	asked := false
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		asked = true
		return &config.Certificates[0], nil
	}
	conn, info, err := credentials.NewTLS(config).ClientHandshake(ctx, authority, raw)
	if err == nil && !asked {
		_ = conn.Close()
		return nil, nil, errors.New("etcd did not ask for a client certificate: start it with --client-cert-auth")
	}
	return conn, info, err
}

// client is an etcd client whose requests have a deadline.
type client struct {
	*clientv3.Client
}

// dial returns a client that connects in the background.
func dial(endpoints []string, files TLSFiles) (client, error) {
	reconnect := backoff.DefaultConfig
	reconnect.BaseDelay, reconnect.MaxDelay = 250*time.Millisecond, maxReconnectDelay
	c, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, Logger: zap.NewNop(), MaxCallRecvMsgSize: maxResponseBytes,
		DialKeepAliveTime: keepaliveTime, DialKeepAliveTimeout: keepaliveTimeout,
		DialOptions: []grpc.DialOption{
			grpc.WithTransportCredentials(mutualTLS{credentials.NewTLS(nil), files}),
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: requestTimeout}),
			grpc.WithChainUnaryInterceptor(recordCause),
			grpc.WithNoProxy(),
		},
	})
	if err != nil {
		return client{}, fmt.Errorf("create the etcd client: %w", err)
	}
	return client{c}, nil
}

// causeKey is the context key of a request's *atomic.Pointer[string].
type causeKey struct{}

// recordCause saves gRPC's description of a timeout, which includes the last connection error. The etcd
// client replaces it with "context deadline exceeded".
func recordCause(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, in, out, conn, options...)
	if cause, ok := ctx.Value(causeKey{}).(*atomic.Pointer[string]); ok && status.Code(err) == codes.DeadlineExceeded {
		cause.Store(new(status.Convert(err).Message()))
	}
	return err
}

// request runs one request to etcd with a deadline.
func request[T any](ctx context.Context, send func(context.Context) (T, error)) (T, error) {
	var cause atomic.Pointer[string]
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, causeKey{}, &cause), requestTimeout)
	defer cancel()
	response, err := send(ctx)
	if text := cause.Load(); err != nil && text != nil {
		err = fmt.Errorf("no response within %s: %s", requestTimeout, *text)
	}
	return response, err
}

// list calls visit for each key with a prefix, in order, and returns the revision of the list.
func (c client) list(ctx context.Context, prefix string, visit func(key string, value []byte)) (revision int64, err error) {
	for from, end := prefix, clientv3.GetPrefixRangeEnd(prefix); ; {
		page, err := request(ctx, func(ctx context.Context) (*clientv3.GetResponse, error) {
			return c.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		})
		if err != nil {
			return 0, fmt.Errorf("list %s: %w", prefix, err)
		}
		if revision == 0 {
			revision = page.Header.GetRevision()
		}
		for _, kv := range page.Kvs {
			visit(string(kv.GetKey()), kv.GetValue())
			from = string(kv.GetKey()) + "\x00"
		}
		if !page.More {
			return revision, nil
		}
	}
}

// commit runs operations in one transaction if all conditions hold.
func (c client) commit(ctx context.Context, conditions []clientv3.Cmp, operations ...clientv3.Op) (*clientv3.TxnResponse, error) {
	return request(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return c.Txn(ctx).If(conditions...).Then(operations...).Commit()
	})
}

// create writes a key with a lease, unless the key exists.
func (c client) create(ctx context.Context, key, value string, lease clientv3.LeaseID) error {
	absent := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	if _, err := c.commit(ctx, []clientv3.Cmp{absent}, clientv3.OpPut(key, value, clientv3.WithLease(lease))); err != nil {
		return fmt.Errorf("create %s: %w", key, err)
	}
	return nil
}

func (c client) grant(ctx context.Context, ttl time.Duration) (clientv3.LeaseID, error) {
	lease, err := request(ctx, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) {
		return c.Grant(ctx, max(1, int64(ttl.Seconds())))
	})
	if err != nil {
		return clientv3.NoLease, fmt.Errorf("create a lease: %w", err)
	}
	return lease.ID, nil
}

func (c client) renew(ctx context.Context, lease clientv3.LeaseID) error {
	_, err := request(ctx, func(ctx context.Context) (*clientv3.LeaseKeepAliveResponse, error) {
		return c.KeepAliveOnce(ctx, lease)
	})
	if err != nil {
		return fmt.Errorf("renew a lease: %w", err)
	}
	return nil
}
