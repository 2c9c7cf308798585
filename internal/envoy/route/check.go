package route

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// MirrorField starts the path of an error in the host of a mirror.
const MirrorField = "mirror"

// maxTimeout exceeds the longest Gateway API duration, which is four terms of 99999h.
const maxTimeout = 400_000 * time.Hour

// Validate returns a *check.InvalidError if Envoy would reject the route. The error has Route set and
// no Origin. The caller can omit the invalid route and serve the others.
func (r Route) Validate() error {
	err := r.ValidateFields()
	if err == nil {
		return nil
	}
	err = check.Within("route "+r.Name, err)
	if e, ok := errors.AsType[*check.InvalidError](err); ok {
		e.Route = r.Name
	}
	return err
}

// ValidateFields is like [Route.Validate], but the error does not name the route.
func (r Route) ValidateFields() error {
	if err := check.Name(r.Name); err != nil {
		return check.Within("name", err)
	}
	if err := r.checkMatch(); err != nil {
		return err
	}
	if err := r.Filters.check(r.Path); err != nil {
		return err
	}
	if r.Redirect != nil && len(r.Backends) > 0 {
		return check.Invalid("redirect", "cannot be combined with backends")
	}
	if err := r.checkForwarding(); err != nil {
		return err
	}
	var total uint64
	for _, b := range r.Backends {
		total += uint64(b.Weight)
		if err := b.check(r.Path); err != nil {
			return check.Within(fmt.Sprintf("backend %q", b.Cluster), err)
		}
	}
	if total > math.MaxUint32 {
		return check.Invalid("backends", "weights add up to %d, more than %d", total, uint32(math.MaxUint32))
	}
	return nil
}

func (b Backend) check(p PathMatch) error {
	if b.Cluster != "" {
		if err := checkCluster(b.Cluster); err != nil {
			return err
		}
	}
	return b.Filters.check(p)
}

func (r Route) checkForwarding() error {
	if err := checkTimeout(r.Timeout); err != nil {
		return check.Within("timeout", err)
	}
	if r.IdleTimeout < 0 {
		return check.Invalid("idle timeout", "must not be negative")
	}
	if r.Retry != nil {
		if err := r.Retry.check(); err != nil {
			return check.Within("retry", err)
		}
	}
	if r.Session != nil {
		return check.Within("session", r.Session.check())
	}
	return nil
}

func checkTimeout(d time.Duration) error {
	if d < 0 || d > maxTimeout || d%time.Millisecond != 0 {
		return fmt.Errorf("must be a whole number of milliseconds between 0 and %s", maxTimeout)
	}
	return nil
}

func checkCluster(name string) error {
	if name == wire.XDSCluster {
		return fmt.Errorf("%q is reserved", name)
	}
	return check.Name(name)
}

func (r Route) checkMatch() error {
	if err := r.Path.check(); err != nil {
		return check.Within("path", err)
	}
	for _, h := range r.Headers {
		if err := h.check(); err != nil {
			return check.Within(fmt.Sprintf("header %q", h.Name), err)
		}
	}
	if err := checkMethod(r.Method); err != nil {
		return check.Within("method", err)
	}
	for _, q := range r.Query {
		if err := checkCondition(q.Name, q.Value, q.Regex); err != nil {
			return check.Within(fmt.Sprintf("query parameter %q", q.Name), err)
		}
	}
	return nil
}

// checkMethod validates a method match. CONNECT is rejected because Envoy matches it only with a
// special matcher that would open a tunnel.
func checkMethod(method string) error {
	switch method {
	case "":
		return nil
	case "CONNECT":
		return errors.New("CONNECT tunnels are not supported")
	}
	return check.Token(method)
}

func (p PathMatch) check() error {
	if p.Decoded {
		pattern, err := p.decodedPattern()
		if err != nil || pattern == "" {
			return err
		}
		return check.Regex(pattern)
	}
	switch p.Kind {
	case PathRegex:
		return check.Regex(p.Value)
	case PathPrefix:
		if p.Value == "" {
			return nil
		}
	case PathExact:
	default:
		return fmt.Errorf("kind %d is unknown", p.Kind)
	}
	if !strings.HasPrefix(p.Value, "/") || strings.ContainsAny(p.Value, "?#") {
		return fmt.Errorf("%q: must start with / and not contain ? or #", p.Value)
	}
	return nil
}

func (h HeaderMatch) check() error {
	if err := checkName(h.Name); err != nil && !(isPseudoHeader(h.Name) && h.Regex) {
		return err
	}
	return checkCondition(h.Name, h.Value, h.Regex)
}

// checkName validates the name of a header that a route matches or modifies.
func checkName(name string) error {
	if err := check.Token(name); err != nil {
		return err
	}
	if strings.ToLower(name) != name {
		return errors.New("must be lower case")
	}
	if name == hcm.ScopeHeader {
		return errors.New("is reserved for the proxy")
	}
	return nil
}

// maxValue is the maximum length in bytes of a header value in Envoy's configuration.
const maxValue = 16 << 10

func checkValue(value string) error {
	if strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }) {
		return errors.New("value has a control character")
	}
	if n := len(literal(value)); n > maxValue {
		return fmt.Errorf("value is too long: %d bytes (each %% counts as two), limit %d", n, maxValue)
	}
	return nil
}

// checkCondition validates a header or query parameter match.
func checkCondition(name, value string, isRegex bool) error {
	if name == "" {
		return errors.New("name is empty")
	}
	if isRegex {
		return check.Regex(value)
	}
	if strings.ContainsAny(value, "\x00\r\n") {
		return errors.New("value must not contain a line break or NUL")
	}
	return nil
}

func (f Filters) check(p PathMatch) error {
	if err := f.Request.check(); err != nil {
		return check.Within("request header", err)
	}
	if err := f.Response.check(); err != nil {
		return check.Within("response header", err)
	}
	if f.Redirect != nil {
		if f.Rewrite != (Rewrite{}) || len(f.Mirrors) > 0 {
			return check.Invalid("redirect", "cannot be combined with a rewrite or a mirror")
		}
		if err := f.Redirect.check(p); err != nil {
			return check.Within("redirect", err)
		}
	}
	if err := f.Rewrite.check(p); err != nil {
		return check.Within("rewrite", err)
	}
	for _, m := range f.Mirrors {
		if err := checkCluster(m.Cluster); err != nil {
			return check.Within(fmt.Sprintf("mirror %q", m.Cluster), err)
		}
		if err := (Rewrite{Host: m.Host}).check(p); err != nil {
			return check.Within(MirrorField, err)
		}
		if m.PerMillion < 1 || m.PerMillion > Million {
			return check.Invalid(fmt.Sprintf("mirror %q", m.Cluster), "%d per million is out of range: must be between 1 and 1000000", m.PerMillion)
		}
	}
	if f.CORS != nil {
		return check.Within("CORS", f.CORS.check())
	}
	return nil
}

func (c HeaderChange) check() error {
	names := slices.Clone(c.Remove)
	for _, h := range slices.Concat(c.Set, c.Add) {
		names = append(names, h.Name)
		if err := checkValue(h.Value); err != nil {
			return check.Within(h.Name, err)
		}
	}
	for _, name := range names {
		if err := checkName(name); err != nil {
			return check.Within(fmt.Sprintf("%q", name), err)
		}
		if name == "host" || slices.Contains(hcm.Framing(), name) {
			return check.Invalid(name, "cannot be modified")
		}
	}
	if name, ok := check.Duplicate(names); ok {
		return check.Invalid(name, "is listed more than once")
	}
	for _, h := range c.Computed {
		if err := h.check(); err != nil {
			return err
		}
	}
	return nil
}

func (d Redirect) check(p PathMatch) error {
	switch {
	case d.Scheme != "" && d.Scheme != "http" && d.Scheme != "https":
		return fmt.Errorf("scheme %q: must be http or https", d.Scheme)
	case d.Port > math.MaxUint16:
		return fmt.Errorf("port %d: must be at most %d", d.Port, math.MaxUint16)
	}
	if _, known := redirectCodes()[d.Status]; !known {
		return fmt.Errorf("status %d: must be 301, 302, 303, 307 or 308", d.Status)
	}
	if d.Host != "" {
		if err := checkExactHost(d.Host); err != nil {
			return fmt.Errorf("host %q: %w", d.Host, err)
		}
	}
	return d.Path.check(p)
}

func checkExactHost(host string) error {
	if strings.HasPrefix(host, "*") {
		return errors.New("must not be a wildcard")
	}
	return check.Host(host)
}

func (w Rewrite) check(p PathMatch) error {
	if w.Host != "" {
		name, port, hasPort := strings.Cut(w.Host, ":")
		if err := checkExactHost(strings.ToLower(name)); err != nil {
			return fmt.Errorf("host %q: %w", w.Host, err)
		}
		if hasPort && (port == "" || strings.Trim(port, "0123456789") != "" || len(port) > 5) {
			return fmt.Errorf("host %q: the colon must be followed by a port number", w.Host)
		}
	}
	return w.Path.check(p)
}

func (c PathChange) check(p PathMatch) error {
	switch {
	case c.Kind > TrimSlash:
		return fmt.Errorf("kind %d is unknown", c.Kind)
	case c.Kind == ReplacePrefix && p.Kind != PathPrefix:
		return errors.New("a prefix replacement requires a PathPrefix match")
	case c.Value == "":
		return nil
	case !strings.HasPrefix(c.Value, "/"):
		return fmt.Errorf("path %q: must start with /", c.Value)
	}
	for i := range len(c.Value) {
		if b := c.Value[i]; b <= ' ' || b > '~' || strings.IndexByte("\"#<>?\\^`{|}", b) >= 0 {
			return fmt.Errorf("path %q: character %q is not allowed", c.Value, b)
		}
	}
	return nil
}

func (c CORS) check() error {
	for _, o := range c.Origins {
		if o == wildcard {
			continue
		}
		if _, err := parseOrigin(o); err != nil {
			return fmt.Errorf("origin %q: %w", o, err)
		}
	}
	for _, list := range [][]string{c.Methods, c.Headers, c.Expose} {
		for _, name := range list {
			if err := check.Token(name); err != nil {
				return fmt.Errorf("%q: %w", name, err)
			}
		}
		if err := checkValue(strings.Join(list, ", ")); err != nil {
			return err
		}
	}
	return nil
}
