package auth

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// Target is what a client has requested.
type Target struct {
	Method, Scheme string
	Authority      string // the host, and the port if the client sent one
	URI            string // the path and the query
}

// URL returns the absolute URL.
func (t Target) URL() string { return t.Scheme + "://" + t.Authority + t.URI }

// Host returns the host in lower case, without the port.
func (t Target) Host() string {
	return strings.ToLower(strings.TrimSuffix(t.Authority, ":"+(&url.URL{Host: t.Authority}).Port()))
}

var (
	signInVariable = regexp.MustCompile(`\$(\w+|\{\w+\})`)
	signInStart    = regexp.MustCompile(`^((https?|\$scheme|\$\{scheme\})://[^/?]|/($|[^/\\$]))`)
	returnParam    = regexp.MustCompile(`[?&]rd=`)
)

// SignInURL replaces the variables in a template, and adds the parameter rd unless the template has it. Its
// error depends only on the template.
func SignInURL(template string, t Target) (location string, err error) {
	if !signInStart.MatchString(template) {
		return "", errors.New("must be a URL such as https://$host/oauth2/start, or a path such as /oauth2/start")
	}
	values := map[string]string{
		"scheme": t.Scheme, "host": t.Host(), "http_host": t.Authority,
		"request_method": url.QueryEscape(t.Method), "request_uri": t.URI, "escaped_request_uri": url.QueryEscape(t.URI),
	}
	location = signInVariable.ReplaceAllStringFunc(template, func(variable string) string {
		value, known := values[strings.Trim(variable, "${}")]
		if !known {
			err = fmt.Errorf("%s is unknown; use $scheme, $host, $http_host, $request_method, $request_uri or $escaped_request_uri", variable)
		}
		return value
	})
	switch {
	case returnParam.MatchString(template):
		return location, err
	case strings.Contains(location, "?"):
		return location + "&rd=" + url.QueryEscape(t.URL()), err
	}
	return location + "?rd=" + url.QueryEscape(t.URL()), err
}
