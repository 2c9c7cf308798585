package console

import (
	"crypto/x509"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
)

// certificate is a Secret that a Gateway presents to clients.
type certificate struct {
	Secret    object.Key
	Listeners []string
	Leaf      *x509.Certificate // nil if it cannot be read
	State     badge
}

// certificatesOf lists the Secrets of some listeners and of their Ingresses. It does not read them.
func certificatesOf(listeners []trace.ListenerInfo) (list []*certificate) {
	bySecret := map[object.Key]*certificate{}
	for _, l := range listeners {
		secrets := slices.Clone(l.Secrets)
		for _, h := range l.Hosts {
			secrets = append(secrets, h.Secrets...)
		}
		for _, k := range secrets {
			if bySecret[k] == nil {
				bySecret[k] = &certificate{Secret: k}
				list = append(list, bySecret[k])
			}
			bySecret[k].Listeners = slices.Compact(append(bySecret[k].Listeners, l.Name))
		}
	}
	return list
}

// read sets the leaf and the state. problems holds those of the Secret.
func (c *certificate) read(o *objectIndex, problems []Problem) {
	c.Leaf = o.leaf(c.Secret)
	switch now := time.Now(); {
	case c.Leaf == nil && o.isUnread(c.Secret):
		c.State = badge{neutral, "Unknown"}
	case c.Leaf == nil:
		c.State = badge{bad, "Missing or invalid"}
	case now.After(c.Leaf.NotAfter):
		c.State = badge{bad, "Expired"}
	case now.Before(c.Leaf.NotBefore):
		c.State = badge{bad, "Not yet valid"}
	default:
		c.State = badge{worst(problems, badge{Tone: good}).Tone, daysLeft(c.Leaf.NotAfter)}
	}
}

// leaf returns the first certificate of a Secret, or nil.
func (o *objectIndex) leaf(k object.Key) *x509.Certificate {
	s, exists := o.Translation.Objects[k].(*corev1.Secret)
	if !exists || o.isUnread(k) {
		return nil
	}
	return analyze.Leaf(s)
}

func isExpiry(p Problem) bool { return p.Code == code.CertificateExpired }

// expiredByRoute returns the Secrets with an expired certificate that the clients of each route may receive.
func (o *objectIndex) expiredByRoute() map[object.Key][]object.Key {
	problems := indexProblems(slice.Filter(o.findings, isExpiry))
	if len(problems) == 0 {
		return nil
	}
	isExpired := func(k object.Key) bool { return problems[k] != nil }
	expired := map[object.Key][]object.Key{}
	for _, l := range o.listeners() {
		for _, h := range l.Hosts {
			presented := h.Secrets
			if len(presented) == 0 && slices.ContainsFunc(l.Secrets, isExpired) {
				presented = o.presented(l.Secrets, h.Host)
			}
			expired[h.Route] = append(expired[h.Route], slice.Filter(presented, isExpired)...)
		}
	}
	return expired
}

// presented returns those of a listener's Secrets that the clients of a host may receive.
func (o *objectIndex) presented(secrets []object.Key, host string) []object.Key {
	if len(secrets) == 1 || hostname.IsWildcard(host) {
		return secrets
	}
	return o.Translation.Presented(secrets, host)
}
