package istio

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
)

// These expressions describe the values that an AccessPolicy accepts, and that mean the same in Istio.
var (
	accessMethod   = regexp.MustCompile(`^[A-Z][-A-Z_]*$`)
	accessValue    = regexp.MustCompile(`^(\*( *[^[:^graph:]*,])*|[^[:^graph:]*,]( *[^[:^graph:]*,])*( *\*)?)$`)
	accessPath     = regexp.MustCompile(`^` + pathSegments + `(/\*?|/\.?[-\w~][-\w~.:]*\*)?$`)
	accessFolder   = regexp.MustCompile(`^` + pathSegments + `/`)
	reservedHeader = regexp.MustCompile(`^(|:.*|x-(envoy-.*|aether-.*|forwarded-client-cert)|(proxy-)?connection|keep-alive|te|transfer-encoding)$`)
)

const (
	pathSegments = `(/(\.*[-\w~!$&()+,=@][.:]*)+|/\{\*\})*`
	anySegment   = "{segment}"
)

// accessPaths converts one path of a list. The result matches at least its requests if wide is set, and otherwise at most.
func accessPaths(value string, list []string, wide bool) (paths []string, converted bool) {
	if slices.ContainsFunc(list, func(other string) bool {
		return len(other) < len(value) && strings.HasSuffix(other, "*") && strings.HasPrefix(value, other[:len(other)-1])
	}) {
		return nil, true
	}
	if start, isTemplate := strings.CutSuffix(value, "/{**}"); isTemplate {
		value = start + "/*"
	}
	if value == "*" {
		value = "/*"
	}
	converted = value != "" && accessPath.MatchString(value)
	if !converted {
		value = cmp.Or(accessFolder.FindString(value), "/") + "*"
	}
	value = strings.ReplaceAll(value, "{*}", anySegment)
	folder, below := strings.CutSuffix(value, "/*")
	switch {
	case !converted && !wide:
		return nil, false
	case below && !wide && folder != "" && !slices.Contains(list, folder):
		// In Aether, /a/* also matches /a.
		return []string{folder + "/", folder + "/" + anySegment + "/*"}, true
	}
	return []string{value}, converted
}

// accessValues converts the values of a condition. Without any, the condition must count against the caller.
func (p *policy) accessValues(cl clause, cond condition) (list []string) {
	wide := !p.favors(cond)
	for _, value := range cond.values {
		if cond.attribute == hostAttribute {
			value = strings.ToLower(value)
		}
		var own []string
		converted := false
		switch {
		case cond.attribute == pathAttribute:
			own, converted = accessPaths(value, cond.values, wide)
		case cond.attribute == methodAttribute && accessMethod.MatchString(value),
			cond.attribute != methodAttribute && accessValue.MatchString(value) && !reservedHeader.MatchString(cond.name):
			own, converted = []string{value}, true
		}
		if !converted {
			p.approximate(cl, "an AccessPolicy cannot match %q in %s", value, cmp.Or(cond.name, string(cond.attribute)))
		}
		if !converted && own == nil && wide {
			return nil
		}
		list = append(list, own...)
	}
	switch {
	case cond.attribute == pathAttribute && wide:
		p.Differs(cl.field, "a denied path is denied in every spelling, such as in upper case or without its final slash")
	case cond.attribute == hostAttribute && wide:
		p.Differs(cl.field, "a denied host is denied with any port, and a malformed Host counts against the caller")
	case cond.attribute == hostAttribute:
		p.Differs(cl.field, "an allowed host matches only in lower case")
	case cond.attribute == headerAttribute && !p.comparesWhole(cond):
		p.Differs(cl.field, "a denied value of a header is also denied in another letter case, and as an element of a list")
	}
	return distinct(list)
}

// comparesWhole reports whether a condition on a header needs Istio's comparison. For other denials, Aether's default
// matches further spellings.
func (p *policy) comparesWhole(cond condition) bool {
	return p.favors(cond) || cond.attribute == headerAttribute && slices.Contains(cond.values, "*")
}

// httpEntries converts the conditions on the method, path and headers. It returns false if the rule must be left out.
func (p *policy) httpEntries(cl clause) (list []configv1.HTTPAccess, possible bool) {
	const maxPaths = 32
	var entry configv1.HTTPAccess
	for _, cond := range cl.only(httpAttributes...).conditions {
		if cond.attribute == methodAttribute && !cond.negated && slices.Contains(cond.values, "*") {
			entry.Paths = []configv1.AccessPath{"/*"} // A condition on the path comes later, and replaces this one.
			continue
		}
		switch values := p.accessValues(cl, cond); {
		case len(values) == 0 && p.allows():
			return nil, false
		case len(values) == 0:
		case cond.attribute == methodAttribute && cond.negated:
			entry.NotMethods = values
		case cond.attribute == methodAttribute:
			entry.Methods = values
		case cond.attribute == pathAttribute && cond.negated:
			entry.NotPaths = mesh.Strings[configv1.AccessPath](values)
		case cond.attribute == pathAttribute:
			entry.Paths = mesh.Strings[configv1.AccessPath](values)
		default:
			entry.Headers = append(entry.Headers, p.headerAccess(cond, mesh.Strings[configv1.AccessHeaderValue](values)))
		}
	}
	if reflect.ValueOf(entry).IsZero() {
		return nil, true
	}
	for _, paths := range chunks(entry.Paths, maxPaths) {
		entry.Paths = paths
		list = append(list, entry)
	}
	return list, true
}

func (p *policy) headerAccess(cond condition, values []configv1.AccessHeaderValue) configv1.HeaderAccess {
	if cond.negated {
		return configv1.HeaderAccess{Name: cond.name, NotValues: values, WholeValue: p.comparesWhole(cond)}
	}
	return configv1.HeaderAccess{Name: cond.name, Values: values, WholeValue: p.comparesWhole(cond)}
}
