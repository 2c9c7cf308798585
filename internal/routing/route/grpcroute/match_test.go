package grpcroute

import (
	"regexp"
	"strings"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/httprule"
)

func call(matchType gatewayv1.GRPCMethodMatchType, service, method string, headers ...gatewayv1.GRPCHeaderName) httprule.Matcher {
	in := gatewayv1.GRPCRouteMatch{Method: &gatewayv1.GRPCMethodMatch{Type: &matchType, Service: &service, Method: &method}}
	for _, name := range headers {
		in.Headers = append(in.Headers, gatewayv1.GRPCHeaderMatch{Name: name, Value: "v"})
	}
	return matcher(in)
}

const exact, regex = gatewayv1.GRPCMethodMatchExact, gatewayv1.GRPCMethodMatchRegularExpression

func TestPatternsMatchWholeNames(t *testing.T) {
	for name, c := range map[string]struct {
		matcher   httprule.Matcher
		hit, miss string
	}{
		"exact method of any service": {call(exact, "", "Get"), "/a.B/Get", "/a.B/GetAll"},
		"service only":                {call(regex, `a\..*`, ""), "/a.B/Get", "/ba.B/Get"},
		"alternatives":                {call(regex, "a|b", "Get|Put"), "/a/Put", "/a/Delete"},
		"anchors":                     {call(regex, `^a$|^b\..+$`, "^Get.*$"), "/b.C/GetAll", "/ab/Get"},
		"flags stay in their field":   {call(regex, "(?i)a", "Get"), "/A/Get", "/A/get"},
	} {
		t.Run(name, func(t *testing.T) {
			re := regexp.MustCompile("^(?:" + c.matcher.Path.Value + ")$")
			if !re.MatchString(c.hit) || re.MatchString(c.miss) {
				t.Errorf("%s must match %s and must not match %s", re, c.hit, c.miss)
			}
		})
	}
}

func TestInvalidMatchNamesItsField(t *testing.T) {
	for field, m := range map[string]httprule.Matcher{
		"method.service": call(regex, "a)|(b", "Get"),
		"method.method":  call(regex, "a", "(?=x)"),
		"method.type":    call("Prefix", "a", ""),
	} {
		if m.Err == nil || !strings.HasPrefix(m.Err.Error(), field+": ") {
			t.Errorf("got error %v, want one about %s", m.Err, field)
		}
	}
}

func TestPrecedence(t *testing.T) {
	descending := []httprule.Matcher{
		call(exact, "a.B", "Get", "x", "y"),
		call(exact, ".a.B", "Get", "x", "X", "x"),
		call(exact, "a.B", "Get"),
		call(exact, "a.B", "", "x"),
		call(regex, "[a-z]+[.].*", "Get"),
		call(exact, "", "Get"),
		call(regex, "", "Get.*"),
		call(exact, "", "", "x"),
		matchers(nil)[0],
	}
	for i, lower := range descending[1:] {
		if (httprule.Match{Rank: descending[i].Rank}).Compare(httprule.Match{Rank: lower.Rank}) >= 0 {
			t.Errorf("match %d does not take precedence over match %d", i, i+1)
		}
	}
}
