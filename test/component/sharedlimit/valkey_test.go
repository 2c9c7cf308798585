//go:build cluster

package sharedlimit_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	password     = "CanaryFirstPassword"
	nextPassword = "CanarySecondPassword"
	// permissions are those that docs/reference/shared-rate-limits.md lists.
	permissions = "~aether:{aether-system}:* +eval +evalsha +time +pttl +pexpire +@sortedset"
)

// valkey is a server that requires TLS, a client certificate and a password.
type valkey struct {
	*redis.Client
	// owner is the test at whose end the processes stop.
	owner    *testing.T
	dir      string
	ca, pair *keypair.Pair
	process  *os.Process
}

func startValkey(t *testing.T) *valkey {
	t.Helper()
	port := freeport.One(t)
	v := &valkey{owner: t, dir: t.TempDir(), ca: keypair.Authority(t, "valkey", nil)}
	v.pair = keypair.New(t, &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}, v.ca)
	config := strings.Join([]string{
		"bind 127.0.0.1", "port 0", fmt.Sprint("tls-port ", port), "tls-cert-file tls.crt", "tls-key-file tls.key", "tls-ca-cert-file ca.crt",
		`save ""`, "requirepass admin", "user aether on >" + password + " " + permissions,
	}, "\n")
	for name, text := range map[string][]byte{"ca.crt": v.ca.CertPEM(), "tls.crt": v.pair.CertPEM(), "tls.key": v.pair.KeyPEM(t), "valkey.conf": []byte(config)} {
		must.NoError(t, os.WriteFile(filepath.Join(v.dir, name), text, 0o600))
	}
	v.Client = redis.NewClient(&redis.Options{
		Addr: fmt.Sprint("127.0.0.1:", port), Password: "admin", ReadTimeout: wait.DefaultTimeout,
		TLSConfig: &tls.Config{RootCAs: v.ca.Pool(), Certificates: []tls.Certificate{*v.pair.TLS()}},
	})
	t.Cleanup(func() { v.Close() })
	v.start(t)
	return v
}

func (v *valkey) start(t *testing.T) {
	t.Helper()
	cmd := exec.Command(must.Get(build.Valkey(t.Context(), t.Output()))(t), "valkey.conf")
	cmd.Dir = v.dir
	programs.Start(v.owner, cmd)
	v.process = cmd.Process
	wait.For(t, "Valkey", func() error { return v.Ping(t.Context()).Err() })
}

// secret returns the manifest of the credentials.
func (v *valkey) secret(t *testing.T, password string, ca *keypair.Pair) string {
	t.Helper()
	return fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: valkey, namespace: aether-system}, "+
		"stringData: {username: aether, password: %q, ca.crt: %q, tls.crt: %q, tls.key: %q}}\n", password, ca.CertPEM(), v.pair.CertPEM(), v.pair.KeyPEM(t))
}
