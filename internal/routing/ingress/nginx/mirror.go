package nginx

import (
	"cmp"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

const mirrorTarget = "mirror-target"

// mirrorURL captures the scheme, the host, the port, a fixed path and the variable.
var mirrorURL = regexp.MustCompile(`^(https?)://([-A-Za-z0-9.]{1,253})(?::(\d+))?(/[^"#$[:^graph:]]*)?(\$request_uri|\$\{request_uri\})?$`)

// mirror returns the mirror of an Ingress without its Service, or nil.
func (r *reader) mirror() *expansion.Mirror {
	text := r.text(mirrorTarget)
	part := mirrorURL.FindStringSubmatch(text)
	switch {
	case text == "":
		return nil
	case part == nil:
		r.differs(mirrorTarget, "requests are not mirrored, because %q is not an http or https URL whose only variable is a final $request_uri", text)
		return nil
	case canonical(r.text("mirror-request-body")) == "false": // the catalog has the finding
		return nil
	}
	scheme, host, fixed, keepsURI := part[1], strings.TrimSuffix(part[2], "."), part[4], part[5] != ""
	port, err := strconv.ParseUint(cmp.Or(part[3], map[string]string{"http": "80", "https": "443"}[scheme]), 10, 16)
	if err != nil || port == 0 {
		r.differs(mirrorTarget, "requests are not mirrored, because %s is not a port from 1 to 65535", part[3])
		return nil
	}
	switch { // Envoy rejects a mirror that changes :path
	case len(fixed) > 1:
		r.differs(mirrorTarget, "requests are not mirrored, because a copy cannot have the path %s; put $request_uri directly after the host", fixed)
		return nil
	case fixed != "" || !keepsURI:
		r.differs(mirrorTarget, "copies have exactly the request's path; put $request_uri directly after the host")
	}
	return &expansion.Mirror{
		Backend:  expansion.Backend{Port: int32(port), Field: r.field(mirrorTarget)},
		Hostname: strings.ToLower(host), TLS: scheme == "https", Host: cmp.Or(r.text("mirror-host"), host),
	}
}

// mirror returns the mirror of a branch's location, or nil.
func (x *run) mirror(s state) *expansion.Mirror {
	in := s.at.ingress
	if in.upstream.connection.Mirror == nil {
		return nil
	}
	m := *in.upstream.connection.Mirror
	if b, inCluster := x.serviceAt(in.object.Namespace, &url.URL{Host: m.Hostname}); inCluster {
		m.Service = b.Service
	}
	if s.rewritten && in.name() == x.ingress.name() {
		x.note(finding(report.ReasonBehaviorDiffers, m.Field, 0, "copies are made after the rewrite, so $request_uri is the rewritten path"))
	}
	return &m
}
