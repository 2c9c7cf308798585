//go:build component

package backends_test

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"

	"aether.io/aether/test/framework/keypair"
)

func (w *settingsRig) tlsAlgorithms() {
	ours, keys := newAuthority(w.t, "ours"), keypair.Keys(w.t)
	with := func(key string, version uint16) *tls.Config {
		pair := keypair.WithKey(w.t, keys[key], &x509.Certificate{DNSNames: []string{"right.test"}}, ours.Pair)
		return &tls.Config{Certificates: []tls.Certificate{*pair.TLS()}, MinVersion: version, MaxVersion: version}
	}
	manifests, want := []string{configMap("ours", ours)}, map[string]int{}
	add := func(name string, config *tls.Config, verifiedCode int) {
		at, verified := serve(w.t, name, false, config).port, "verified-"+name
		manifests = append(manifests, service(name, "https", at, ready), routeWith(name, name, unverified),
			service(verified, "https", at, ready), route(verified, verified),
			policy(verified, `hostname: right.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: ours}]`))
		want[name], want[verified] = http.StatusOK, verifiedCode
	}
	for key := range keys {
		add(key+"-tls12", with(key, tls.VersionTLS12), http.StatusOK)
		add(key+"-tls13", with(key, tls.VersionTLS13), http.StatusOK)
	}
	oneCurve := with("rsa", tls.VersionTLS13)
	oneCurve.CurvePreferences = []tls.CurveID{tls.CurveP384}
	add("one-curve", oneCurve, http.StatusOK)
	for name, suite := range map[string]uint16{"cbc": tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, "static-rsa": tls.TLS_RSA_WITH_AES_256_GCM_SHA384} {
		old := with("rsa", tls.VersionTLS12)
		old.CipherSuites = []uint16{suite}
		add(name, old, http.StatusServiceUnavailable)
	}
	w.use(manifests...)
	for name, code := range want {
		w.waitForCode(port, name, code)
	}
}
