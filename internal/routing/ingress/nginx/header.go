package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	crossplane "github.com/nginxinc/nginx-go-crossplane"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/report"
)

// successStatuses are the statuses to which add_header applies without the parameter always.
var successStatuses = []uint32{200, 201, 204, 206, 301, 302, 303, 304, 307, 308}

// headerName converts the end of a variable's name to the name of its header.
func headerName(variable string) string {
	return strings.ReplaceAll(strings.ToLower(variable), "_", "-")
}

// usable reports whether a route may change a header, and notes why not.
func (r snippetReader) usable(d *crossplane.Directive, name string, ofRequest bool) bool {
	switch {
	case name == "upgrade" && ofRequest && strings.HasPrefix(d.Directive, "more_"): // proxy_set_header only adds to the template's own
		r.note(report.ReasonBehaviorDiffers, d.Line, "the header Upgrade is not changed; to refuse upgrades, return 403 if $http_upgrade is set")
	case httprule.Manages(name, ofRequest) || name == "host" && !ofRequest:
		r.note(report.ReasonSettingIgnored, d.Line, "the proxy manages the header %s itself", name)
	case check.Token(name) != nil || strings.Contains(name, "*"):
		r.note(report.ReasonBehaviorDiffers, d.Line, "%q is not the name of one header, so it is not changed", name)
	default:
		return true
	}
	return false
}

func (r snippetReader) responseHeader(b *block, d *crossplane.Directive) {
	name := strings.ToLower(d.Args[0])
	switch d.Directive {
	case "add_header":
		h := header{name: name, value: d.Args[1], statuses: successStatuses, field: r.at}
		if slices.Contains(d.Args[2:], "always") {
			h.statuses = nil
		}
		if r.usable(d, name, false) {
			b.added = append(b.added, h)
		}
	case "expires":
		r.expires(b, d)
	case "proxy_hide_header", "grpc_hide_header":
		if r.usable(d, name, false) {
			b.hidden = append(b.hidden, name)
		}
	default:
		list, err := r.moreHeaders(d, false)
		if err != nil {
			r.note(report.ReasonBehaviorDiffers, d.Line, "%s: %v, so the headers are not changed", d.Directive, err)
		}
		b.response = append(b.response, list...)
	}
}

func (r snippetReader) expires(b *block, d *crossplane.Directive) {
	text := d.Args[0]
	lifetime, err := parseTime(strings.TrimPrefix(text, "+"))
	value := fmt.Sprintf("max-age=%d", lifetime/time.Second)
	switch {
	case text == "off":
		return
	case text == "epoch" || strings.HasPrefix(text, "-"):
		value = "no-cache"
	case text == "max":
		value = "max-age=315360000"
	case err != nil:
		r.note(report.ReasonBehaviorDiffers, d.Line, "expires: %v, so the headers are not changed", err)
		return
	}
	if date := map[string]string{"epoch": "Thu, 01 Jan 1970 00:00:01 GMT", "max": "Thu, 31 Dec 2037 23:55:55 GMT"}[text]; date != "" {
		b.response = append(b.response, header{name: "expires", value: date, statuses: successStatuses, field: r.at})
	} else {
		r.note(report.ReasonBehaviorDiffers, d.Line, "expires sets Cache-Control, but not Expires")
	}
	b.response = append(b.response, header{name: "cache-control", value: value, statuses: successStatuses, field: r.at})
}

func (r snippetReader) requestHeader(b *block, d *crossplane.Directive, in context) error {
	name := strings.ToLower(d.Args[0])
	switch {
	case strings.HasPrefix(d.Directive, "more_"):
		list, err := r.moreHeaders(d, true)
		b.input = append(b.input, list...)
		return err
	case in == inServer:
		r.note(report.ReasonSettingIgnored, d.Line, "%s has no effect in a server-snippet, because every location has its own", d.Directive)
	case r.usable(d, name, true):
		b.proxied = append(b.proxied, header{name: name, value: d.Args[1], field: r.at, grpc: d.Directive == "grpc_set_header"})
	}
	return nil
}

// moreHeaders reads a directive of the module headers-more.
func (r snippetReader) moreHeaders(d *crossplane.Directive, ofRequest bool) (list []header, err error) {
	var statuses []uint32
	appends := false
	for args := d.Args; len(args) > 0; args = args[1:] {
		switch arg := args[0]; {
		case arg == "-s" && len(args) > 1 && !ofRequest:
			for text := range strings.FieldsSeq(args[1]) {
				status, err := strconv.ParseUint(text, 10, 16)
				if err != nil {
					return nil, fmt.Errorf("%q is not a status", text)
				}
				statuses = append(statuses, uint32(status))
			}
			args = args[1:]
		case arg == "-a" && d.Directive == "more_set_headers":
			appends = true
		case strings.HasPrefix(arg, "-"):
			return nil, fmt.Errorf("the option %s is not supported", arg)
		default:
			name, value, _ := strings.Cut(arg, ":")
			if strings.HasPrefix(d.Directive, "more_clear_") {
				value = ""
			}
			if name = strings.ToLower(strings.TrimSpace(name)); ofRequest && strings.Contains(name, "*") {
				return nil, errors.New("wildcards are not supported")
			} else if r.usable(d, name, ofRequest) {
				list = append(list, header{name: name, value: strings.TrimSpace(value), field: r.at})
			}
		}
	}
	for i := range list {
		list[i].appends = appends
		if list[i].statuses = statuses; len(statuses) > 0 && list[i].value == "" {
			return nil, errors.New("removing a header cannot depend on the status")
		}
	}
	return list, nil
}

// changes collects the changes to the headers of one message, in their order.
type changes struct{ route.HeaderChange }

func (c *changes) remove(name string) {
	c.forget(name)
	c.Remove = append(c.Remove, name)
}

// forget drops the earlier changes to a header.
func (c *changes) forget(name string) {
	named := func(h route.Header) bool { return h.Name == name }
	c.Set, c.Add = slices.DeleteFunc(c.Set, named), slices.DeleteFunc(c.Add, named)
	c.Remove = slices.DeleteFunc(c.Remove, func(other string) bool { return other == name })
	c.Computed = slices.DeleteFunc(c.Computed, func(h route.ComputedHeader) bool { return h.Name == name })
}

// set replaces a header. An empty result removes it.
func (c *changes) set(name string, v value) {
	text, constant := v.constant()
	switch c.forget(name); {
	case constant && text != "":
		c.Set = append(c.Set, route.Header{Name: name, Value: text})
	case constant:
		c.remove(name)
	default:
		if v.mayBeEmpty() && !v.reads(name) { // the client's own value must not stay
			c.remove(name)
		}
		c.Computed = append(c.Computed, route.ComputedHeader{Name: name, Value: v.parts()})
	}
}

// add adds a value, for the given statuses or else for all.
func (c *changes) add(name string, v value, statuses []uint32) {
	text, constant := v.constant()
	named := func(h route.Header) bool { return h.Name == name }
	changed := slices.Contains(c.Remove, name) || slices.ContainsFunc(c.Set, named) || slices.ContainsFunc(c.Add, named) ||
		slices.ContainsFunc(c.Computed, func(h route.ComputedHeader) bool { return h.Name == name })
	switch {
	case constant && text == "":
	case constant && len(statuses) == 0 && !changed:
		c.Add = append(c.Add, route.Header{Name: name, Value: text})
	default:
		c.Computed = append(c.Computed, route.ComputedHeader{Name: name, Value: v.parts(), Append: true, Statuses: statuses})
	}
}
