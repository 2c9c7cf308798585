package limitstore

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/tokenbucket"
	"aether.io/aether/internal/proxy/ratelimit"
)

const (
	maxConnections = 32
	// connectTimeout covers DNS, the TLS handshake and the login.
	connectTimeout = 2 * time.Second
	// maxIdleTime closes a connection before a load balancer silently forgets it.
	maxIdleTime = time.Minute
)

//go:embed take.lua
var takeSource string

// client holds the connections for one version of the settings.
type client struct {
	version  *resource.Resource
	settings traffic.LimitStore
	redis    *redis.Client
	script   *redis.Script
}

// connect returns a client that has logged in.
func connect(ctx context.Context, r *resource.Resource) (*client, error) {
	s, err := traffic.DecodeLimitStore(r)
	if err != nil {
		return nil, err
	}
	if s.Problem != "" {
		return nil, errors.New(s.Problem)
	}
	options := &redis.Options{
		Addr: s.Address, Username: s.Username, Password: string(s.Password),
		PoolSize: maxConnections, MaxActiveConns: maxConnections, ConnMaxIdleTime: maxIdleTime,
		ContextTimeoutEnabled: true, DialTimeout: connectTimeout, DialerRetries: 1,
		// One immediate retry replaces a connection that the server has closed.
		MaxRetries: 1, MinRetryBackoff: -1, MaxRetryBackoff: -1,
		Protocol: 2, DisableIdentity: true, MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
	if s.TLS {
		options.TLSConfig, err = tlsConfig(s)
		if err != nil {
			return nil, err
		}
	}
	c := &client{version: r, settings: s, redis: redis.NewClient(options), script: redis.NewScript(takeSource)}
	err = c.probe(ctx, connectTimeout)
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func tlsConfig(s traffic.LimitStore) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if len(s.CACerts) > 0 {
		config.RootCAs = x509.NewCertPool()
		valid := config.RootCAs.AppendCertsFromPEM(s.CACerts)
		if !valid {
			return nil, errors.New("ca.crt of the Secret has no valid PEM certificate")
		}
	}
	if len(s.ClientCert)+len(s.ClientKey) > 0 {
		pair, err := tls.X509KeyPair(s.ClientCert, s.ClientKey)
		if err != nil {
			return nil, fmt.Errorf("read tls.crt and tls.key of the Secret: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// close ends the calls in progress. It accepts a nil or closed client.
func (c *client) close() {
	if c != nil {
		_ = c.redis.Close()
	}
}

// probe takes a token from a bucket that is never empty. Unlike PING, that fails on a full or read-only server, and
// without permissions.
func (c *client) probe(ctx context.Context, timeout time.Duration) error {
	spec := tokenbucket.Spec{Requests: 1_000_000, Period: time.Second, Burst: math.MaxInt32}
	_, err := c.take(ctx, timeout, []ratelimit.Bucket{{Limit: "probe", Spec: spec}})
	return err
}

func (c *client) take(ctx context.Context, timeout time.Duration, buckets []ratelimit.Bucket) (ratelimit.Shortage, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var keys, args []string
	for _, b := range buckets {
		limit := c.settings.KeyPrefix + digest(b.Limit+" "+b.Spec.String())
		interval := float64(b.Spec.Period.Microseconds()) / float64(b.Spec.Requests)
		keys = append(keys, limit)
		args = append(args, digest(limit+b.Key), fmt.Sprint(interval), fmt.Sprint(b.Spec.Burst))
	}
	result, err := c.script.Run(ctx, c.redis, keys, args).Int64Slice()
	if err != nil {
		return ratelimit.Shortage{}, err
	}
	if len(result) != 2 || result[0] < 0 || result[0] >= int64(len(buckets)) {
		return ratelimit.Shortage{}, errors.New("the server returned an unexpected result")
	}
	return ratelimit.Shortage{Bucket: int(result[0]), Wait: time.Duration(result[1]) * time.Microsecond}, nil
}

// digest gives names a fixed size, and keeps the values of headers out of the server.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}
