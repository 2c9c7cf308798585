package nginx

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// maxConnectTimeout is about the time after which Linux gives up a connection attempt, whatever nginx allows.
const maxConnectTimeout = 2 * time.Minute

// connection reads the settings for backends that no TrafficPolicy has. The protocol of u must be set.
func (r *reader) connection(u upstream) expansion.Upstream {
	out := expansion.Upstream{ConnectTimeout: min(r.duration("proxy-connect-timeout", 0), maxConnectTimeout), Mirror: r.mirror()}
	switch {
	case u.http2:
	case r.text("proxy-http-version") != "":
		out.HTTP1 = expansion.HTTP1UnlessGRPC
	default:
		out.HTTP1 = expansion.HTTP1ForUpgrades
	}
	if u.tls {
		out.TLS = r.secretTLS(u)
	}
	return out
}

func (r *reader) serviceUpstream() bool {
	const name = "service-upstream"
	value, err := strconv.ParseBool(cmp.Or(r.text(name), "false"))
	if err != nil {
		r.report(report.ReasonSettingIgnored, name, "%q is neither true nor false, so the annotation is ignored", r.text(name))
	}
	return value
}

// secretTLS returns nil without proxy-ssl-secret. Invalid settings do not deny the Ingress, because a BackendTLSPolicy
// can take their place.
func (r *reader) secretTLS(u upstream) *expansion.SecretTLS {
	const secretName, hostName, verifyName, sendName = "proxy-ssl-secret", "proxy-ssl-name", "proxy-ssl-verify", "proxy-ssl-server-name"
	isOn := func(name string) bool { return canonical(r.text(name)) == "true" }
	invalid := func(name, format string, args ...any) *expansion.SecretTLS {
		return &expansion.SecretTLS{Invalid: fmt.Sprintf(format, args...), Field: r.field(name)}
	}
	host := strings.ToLower(r.text(hostName))
	if r.text(secretName) == "" {
		if host != "" && isOn(sendName) {
			r.differs(sendName, "the name is sent even without %s", secretName)
		}
		return nil
	}
	secret, valid := parseReference(r.in.object.Namespace, r.text(secretName))
	switch {
	case !valid || secret.Namespace != r.in.object.Namespace:
		return invalid(secretName, "%q must name a Secret in namespace %s", r.text(secretName), r.in.object.Namespace)
	case len(validation.IsDNS1123Subdomain(secret.Name)) > 0:
		return invalid(secretName, "%q is not the name of a Secret", secret.Name)
	case !slices.Contains([]string{"", "true", "false"}, canonical(r.text(verifyName))):
		return invalid(verifyName, "%q is neither on nor off", r.text(verifyName))
	case host == "" && isOn(verifyName):
		return invalid(verifyName, "%s is missing; set it to a DNS name of the backend's certificate", hostName)
	case (isOn(verifyName) || isOn(sendName)) && envoy.ServerName(host).Validate() != nil:
		return invalid(hostName, "%q is not a hostname", host)
	case u.http2:
		r.differs(secretName, "the Secret also applies to GRPCS, for which ingress-nginx ignores it")
	}
	out := &expansion.SecretTLS{SecretTLS: clustername.SecretTLS{Secret: secret.Name}, Field: r.field(secretName)}
	if isOn(verifyName) {
		out.VerifiedName = host
	}
	if isOn(sendName) {
		out.ServerName = host
	}
	return out
}
