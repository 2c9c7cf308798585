package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// authentication holds the password and external checks of an Ingress.
type authentication struct {
	basic           *configv1.BasicAuth
	userPerEntry    bool
	external        *configv1.ExternalAuth // its URL may have $host
	noGlobal        bool
	satisfy         configv1.AuthSatisfy // Any or empty
	alwaysSetCookie bool
}

func (a *authentication) checks() (n int) {
	if a != nil && a.basic != nil {
		n++
	}
	if a != nil && a.external != nil {
		n++
	}
	return n
}

// authentication returns nil if the Ingress has no such annotation.
func (r *reader) authentication() *authentication {
	a := authentication{basic: r.basic(), external: r.external(), noGlobal: !r.flag("enable-global-auth", true)}
	r.in.identity = r.identityVariables(a.external)
	switch kind := r.text("auth-secret-type"); kind {
	case "", "auth-file":
	case "auth-map":
		a.userPerEntry = true
	default:
		r.deny("auth-secret-type", "%q is neither auth-file nor auth-map", kind)
	}
	if a.checks() == 0 && !a.noGlobal {
		return nil
	}
	if a.checks() > 0 {
		a.satisfy = r.satisfy()
	}
	if a.external != nil {
		a.alwaysSetCookie, _ = strconv.ParseBool(r.text("auth-always-set-cookie")) // the catalog reports other values
	}
	if a.external != nil && a.external.ReplaceCookies && r.text("affinity") != "" {
		r.differs("affinity", "a session keeps its endpoint only if the Cookie header of the check's response has the affinity cookie")
	}
	if a.checks() > 1 && a.satisfy == "" {
		r.differs("auth-url", "the check does not get the password, and a wrong password gives 401 even with auth-signin")
	}
	return &a
}

// satisfy accepts only the spelling that ingress-nginx does, because any admits more requests.
func (r *reader) satisfy() configv1.AuthSatisfy {
	switch text := r.text("satisfy"); text {
	case "any":
		return configv1.AuthSatisfyAny
	case "", "all":
	default:
		r.report(report.ReasonSettingIgnored, "satisfy", "%q is neither any nor all, so a request must pass all checks", text)
	}
	return ""
}

// unquotable matches the characters that a realm cannot have.
var unquotable = regexp.MustCompile(`["\\]|[[:^print:]]`)

func (r *reader) basic() *configv1.BasicAuth {
	kind, secret := r.text("auth-type"), r.text("auth-secret")
	switch {
	case kind == "" && secret == "":
		return nil
	case kind == "":
		r.deny("auth-secret", "auth-type is missing; set it to basic")
		return nil
	case !strings.EqualFold(kind, "basic"):
		r.deny("auth-type", "%q is not supported; use basic", kind)
		return nil
	}
	n, valid := r.reference("auth-secret", object.Secret)
	if !valid {
		return nil
	}
	if n.Namespace != r.in.object.Namespace {
		r.in.passwordNamespace = n.Namespace
	}
	const maxRealm = 128
	realm := unquotable.ReplaceAllString(r.text("auth-realm"), "")
	return &configv1.BasicAuth{
		SecretRef: configv1.AuthObjectReference{Name: gatewayv1.ObjectName(n.Name)}, Realm: realm[:min(len(realm), maxRealm)], RemoveAuthorization: true,
	}
}

var (
	hostVariable = regexp.MustCompile(`\$(?:host|http_host|best_http_host|server_name)\b|\$\{(?:host|http_host|best_http_host|server_name)\}`)
	checkURL     = regexp.MustCompile(`^https?://[-A-Za-z0-9.:\[\]]+([/?][^"#$[:^graph:]]*)?$`)
	plainHeader  = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,63}$`)
	// proxyHeader matches the headers that an AuthPolicy cannot take from its service.
	proxyHeader = regexp.MustCompile(`^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$`)
)

// checkMilliseconds is nginx's default timeout for the check.
const checkMilliseconds = 60_000

func (r *reader) external() *configv1.ExternalAuth {
	target := r.text("auth-url")
	if target == "" {
		return nil
	}
	if !checkURL.MatchString(hostVariable.ReplaceAllString(target, "example.com")) {
		r.deny("auth-url", "%q is not an http or https URL, or has a variable other than $host", target)
		return nil
	}
	e := &configv1.ExternalAuth{
		Protocol: configv1.ExternalAuthHTTP, URL: configv1.AuthURL(target), AllRequestHeaders: true, AllowAny2xx: true,
		Method: strings.ToUpper(cmp.Or(r.text("auth-method"), "GET")), TimeoutMilliseconds: new(int32(checkMilliseconds)),
	}
	if !slices.Contains([]string{"GET", "HEAD", "POST"}, e.Method) {
		r.deny("auth-method", "%q is not GET, HEAD or POST", e.Method)
	}
	for _, name := range r.list("auth-response-headers") {
		name = strings.ToLower(name)
		if isIdentityHeader(name) {
			takeHeader(e, name)
		} else {
			r.deny("auth-response-headers", "the header %q cannot be taken from the service", name)
		}
	}
	e.SignInURL, e.SignInParameter = r.signIn()
	r.readCheckHeaders(e)
	return e
}

// signIn returns the sign-in URL, and the name of its return parameter unless that is the default.
func (r *reader) signIn() (target, parameter string) {
	target = strings.NewReplacer("$best_http_host", "$http_host", "$pass_access_scheme", "$scheme").Replace(r.text("auth-signin"))
	if target == "" {
		return "", ""
	}
	if name := r.text("auth-signin-redirect-param"); name != "rd" {
		parameter = name
	}
	// Unlike an AuthPolicy, ingress-nginx does not escape the scheme and the host.
	target = auth.WithReturnURL(target, target, parameter, "$scheme://$http_host$escaped_request_uri")
	_, err := auth.SignInURL(target, parameter, auth.Target{})
	if strings.ContainsFunc(target, func(c rune) bool { return c <= ' ' || c > '~' }) {
		err = errors.New("must be printable ASCII without spaces")
	}
	if err != nil {
		r.deny("auth-signin", "%v", err)
	}
	return target, parameter
}

// clusterName matches the DNS name of a Service. With only a name and a namespace, it could also be a public one.
var clusterName = regexp.MustCompile(`^([-a-z0-9]+)\.([-a-z0-9]+)(\.svc(?:\.[-a-z0-9.]+)?)?$`)

// externalCheck returns the external check of an Ingress on a host. If the URL leads to a Service, the proxy connects
// to that Service directly.
func (e *expander) externalCheck(in *Ingress, host string) (*configv1.ExternalAuth, error) {
	check := *in.auth.external
	if hostVariable.MatchString(string(check.URL)) && strings.HasPrefix(host, "*") {
		return nil, errors.New("$host needs a rule with an exact host")
	}
	u, err := url.Parse(hostVariable.ReplaceAllLiteralString(string(check.URL), host))
	if err != nil {
		return nil, fmt.Errorf("the URL is invalid: %w", errors.Unwrap(err))
	}
	b, inCluster := e.serviceAt(in.object.Namespace, u)
	if !inCluster {
		if l := e.checkLocation(in, host, u); l != nil {
			b, inCluster, u.Scheme = l.backend, true, "http"
		}
	}
	if check.URL = configv1.AuthURL(u.String()); !inCluster {
		return &check, nil
	}
	port, missing := e.env.Port(b)
	if !missing.IsZero() {
		return nil, errors.New(missing.Message)
	}
	check.BackendRef = backendRef(in, b.Service, port)
	return &check, nil
}

func backendRef(from *Ingress, service key.Name, port int32) gatewayv1.BackendObjectReference {
	ref := gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(service.Name), Port: &port}
	if service.Namespace != from.object.Namespace {
		ref.Namespace = new(gatewayv1.Namespace(service.Namespace))
	}
	return ref
}

// serviceAt returns the Service port that a URL names.
func (e *expander) serviceAt(namespace string, u *url.URL) (expansion.Backend, bool) {
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	port, _ := strconv.ParseUint(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]), 10, 16)
	b := expansion.Backend{Service: key.Name{Namespace: namespace, Name: host}, Port: int32(port)}
	certain := false
	if part := clusterName.FindStringSubmatch(host); part != nil {
		b.Service, certain = key.Name{Namespace: part[2], Name: part[1]}, part[3] != ""
	}
	if certain || strings.Contains(b.Service.Name, ".") {
		return b, certain
	}
	return b, e.env.Exists(b.Service)
}
