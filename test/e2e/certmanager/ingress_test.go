//go:build cluster

package certmanager_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"text/template"
	"time"

	"golang.org/x/crypto/bcrypt"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const user, password = "ann", "sesame"

// standardClass is a second class on the chart's Gateway, with the dialect Standard.
const standardClass = `
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: standard, namespace: ` + namespace + `}
spec: {gatewayRef: {name: %s}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: standard}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: ` + namespace + `, name: standard}
`

// site fills testdata/site.yaml.
type site struct {
	Name        string // the name of the namespace
	Nginx       bool   // the class has the dialect IngressNginx, and the Ingress requires a password
	EditInPlace bool   // cert-manager adds the challenge's path to the Ingress, instead of creating a second one

	Image, Passwords, Directory, ServerCA string // set by deploy
}

func (s site) Host() string { return s.Name + ".example.test" }

func (s site) Class() string {
	if s.Nginx {
		return "aether"
	}
	return "standard"
}

func TestIngressGetsACertificateByHTTP01(t *testing.T) {
	c := newACMECluster(t)
	c.apply(t, fmt.Sprintf(standardClass, c.kubectl(t, "get", "ingressparameters", "--namespace="+namespace, "--output=jsonpath={.items[0].spec.gatewayRef.name}")))

	for name, s := range map[string]site{
		"with a password and the solver's own Ingress": {Name: "own", Nginx: true},
		"with a password and edit-in-place":            {Name: "in-place", Nginx: true, EditInPlace: true},
		"with the dialect Standard":                    {Name: "standard"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ip := c.deploy(t, s)
			// The challenge stays pending until its name resolves.
			c.awaitChallengePath(t, s)
			s.awaitServed(t, ip, nil)
			// With edit-in-place, cert-manager stores a temporary certificate at once.
			if !s.EditInPlace && c.hasSecret(t, s) {
				t.Fatal("the TLS Secret exists before the challenge")
			}

			c.pebble.dns.add(t, s.Host(), ip)
			c.pebble.selfCheckDNS.add(t, s.Host(), ip)
			c.kubectl(t, "wait", "--namespace="+s.Name, "--for=condition=Ready", "--timeout="+timeout.String(), "certificate/shop-tls")
			wait.Equal(t, "cert-manager removes the challenge's path", "shop /", func() string { return c.paths(t, s) }, wait.Timeout(timeout))
			s.awaitServed(t, ip, c.pebble.root)
		})
	}

	// The self-check passes here too, so this shows that Pebble itself requests the challenge's path.
	t.Run("not if Pebble cannot reach the Gateway", func(t *testing.T) {
		t.Parallel()
		s := site{Name: "unreachable", Nginx: true}
		c.pebble.selfCheckDNS.add(t, s.Host(), c.deploy(t, s))
		wait.Contains(t, "http://"+s.Host()+":80/.well-known/acme-challenge/", func() string {
			return c.kubectl(t, "get", "events", "--namespace="+s.Name, "--field-selector=involvedObject.kind=Challenge,reason=Failed", "--output=jsonpath={.items[*].message}")
		}, wait.Timeout(timeout), wait.Pause(time.Second))
		if c.hasSecret(t, s) {
			t.Error("the TLS Secret exists after a failed challenge")
		}
	})
}

// deploy creates the site's objects, and returns the IP address in the status of its Ingress.
func (c acmeCluster) deploy(t *testing.T, s site) string {
	t.Helper()
	s.Image, s.Directory, s.ServerCA = release.ProbeImage, c.pebble.directory, base64.StdEncoding.EncodeToString(c.pebble.serverCA)
	s.Passwords = user + ":" + string(must.Get(bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost))(t))
	var manifest strings.Builder
	must.NoError(t, must.Get(template.ParseFiles("testdata/site.yaml"))(t).Execute(&manifest, s))
	c.apply(t, manifest.String())
	const ip = "jsonpath={.status.loadBalancer.ingress[0].ip}"
	return c.kubectl(t, "wait", "--namespace="+s.Name, "--for="+ip, "--timeout="+timeout.String(), "ingress/shop", "--output="+ip)
}

func (c acmeCluster) hasSecret(t *testing.T, s site) bool {
	t.Helper()
	return c.kubectl(t, "get", "secret/shop-tls", "--namespace="+s.Name, "--ignore-not-found", "--output=name") != ""
}

// paths returns one line for each Ingress of the site, with its name and paths.
func (c acmeCluster) paths(t *testing.T, s site) string {
	t.Helper()
	return c.kubectl(t, "get", "ingresses", "--namespace="+s.Name, `--output=jsonpath={range .items[*]}{.metadata.name} {.spec.rules[*].http.paths[*].path}{"\n"}{end}`)
}

// awaitChallengePath waits until cert-manager has added the challenge's path to the expected Ingress.
func (c acmeCluster) awaitChallengePath(t *testing.T, s site) {
	t.Helper()
	want := "cm-acme-http-solver-"
	if s.EditInPlace {
		want = "shop /.well-known/acme-challenge/"
	}
	wait.Contains(t, want, func() string { return c.paths(t, s) }, wait.Timeout(timeout), wait.Pause(time.Second))
}

// awaitServed waits until the application answers, and checks that a site with a password is closed without it.
// If root is nil, any certificate is accepted.
func (s site) awaitServed(t *testing.T, ip string, root *x509.CertPool) {
	t.Helper()
	client := &http.Client{
		Timeout:       10 * time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: root, InsecureSkipVerify: root == nil},
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				return (&net.Dialer{}).DialContext(ctx, network, strings.Replace(address, s.Host(), ip, 1))
			},
		},
	}
	expect := func(url string, code int, body string) error {
		resp, err := client.Get(url)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			return err
		}
		return wait.Expect(resp.StatusCode == code && strings.HasPrefix(string(text), body), "%s: got %s and %q, want %d", url, resp.Status, text, code)
	}
	wait.For(t, "the application answers over HTTPS", func() error {
		return expect("https://"+user+":"+password+"@"+s.Host()+"/", http.StatusOK, "shop-")
	}, wait.Timeout(timeout))
	if s.Nginx {
		must.NoError(t, expect("https://"+s.Host()+"/", http.StatusUnauthorized, ""))
		must.NoError(t, expect("http://"+s.Host()+"/", http.StatusPermanentRedirect, ""))
	}
}
