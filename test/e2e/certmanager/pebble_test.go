//go:build cluster

package certmanager_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const pebbleConfig = `{"pebble": {
  "listenAddress": %q, "managementListenAddress": %q,
  "certificate": "server.pem", "privateKey": "server.pem", "httpPort": 80, "tlsPort": 443
}}`

func loopbackAddress(t *testing.T) string { return fmt.Sprintf("127.0.0.1:%d", freeport.One(t)) }

// nameserver is a DNS server that knows only the names that the test adds.
type nameserver struct{ address, management string }

func startNameserver(t *testing.T, program string) nameserver {
	n := nameserver{address: loopbackAddress(t), management: loopbackAddress(t)}
	programs.Start(t, exec.Command(program, "-dns01="+n.address, "-management="+n.management,
		"-defaultIPv4=", "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="))
	return n
}

func (n nameserver) add(t *testing.T, name, ip string) {
	t.Helper()
	wait.For(t, "the DNS server has "+name, func() error {
		resp, err := http.Post("http://"+n.management+"/add-a", "application/json", strings.NewReader(fmt.Sprintf(`{"host": %q, "addresses": [%q]}`, name, ip)))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return wait.Expect(resp.StatusCode == http.StatusOK, "got %s", resp.Status)
	}, wait.Timeout(timeout))
}

// pebble is an ACME server that validates HTTP-01 challenges on port 80.
type pebble struct {
	directory string         // URL
	serverCA  []byte         // verifies the directory's certificate
	root      *x509.CertPool // verifies the certificates that Pebble issues
	// Pebble and cert-manager's self-check have separate DNS servers, so that a name can pass the one and fail the other.
	dns, selfCheckDNS nameserver
}

func startPebble(t *testing.T) pebble {
	program, dnsProgram, err := build.Pebble(t.Context(), t.Output())
	must.NoError(t, err)
	ca := keypair.Authority(t, "pebble", nil)
	server := keypair.New(t, &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}, ca)
	address, management, dir := loopbackAddress(t), loopbackAddress(t), t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "server.pem"), append(server.CertPEM(), server.KeyPEM(t)...), 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "config.json"), fmt.Appendf(nil, pebbleConfig, address, management), 0o600))
	p := pebble{
		directory: "https://" + address + "/dir", serverCA: ca.CertPEM(), root: x509.NewCertPool(),
		dns: startNameserver(t, dnsProgram), selfCheckDNS: startNameserver(t, dnsProgram),
	}
	cmd := exec.Command(program, "-config=config.json", "-dnsserver="+p.dns.address)
	// Pebble inherits no variables, so PEBBLE_VA_ALWAYS_VALID cannot turn validation off.
	cmd.Dir, cmd.Env = dir, []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"}
	programs.Start(t, cmd)

	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}, DisableKeepAlives: true}}
	wait.For(t, "Pebble serves its root certificate", func() error {
		resp, err := client.Get("https://" + management + "/roots/0")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			return err
		}
		return wait.Expect(p.root.AppendCertsFromPEM(text), "got %s: %s", resp.Status, text)
	}, wait.Timeout(timeout))
	return p
}
