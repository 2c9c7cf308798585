package auth

import (
	"cmp"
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

// variables returns the values that all templates can use, by name.
func (t Target) variables() map[string]string {
	return map[string]string{
		"scheme": t.Scheme, "host": t.Host(), "http_host": t.Authority,
		"request_method": url.QueryEscape(t.Method), "request_uri": t.URI, "escaped_request_uri": url.QueryEscape(t.URI),
	}
}

var (
	templateVariable = regexp.MustCompile(`\$(\w+|\{\w+\})`)
	signInStart      = regexp.MustCompile(`^((https?|\$scheme|\$\{scheme\})://[^/?]|/($|[^/\\$]))`)
)

// SignInURL replaces the variables in a template, and adds the request's URL as in [WithReturnURL]. Its error
// depends only on the template.
func SignInURL(template, parameter string, t Target) (location string, err error) {
	if !signInStart.MatchString(template) {
		return "", errors.New("must be a URL such as https://$host/oauth2/start, or a path such as /oauth2/start")
	}
	values := t.variables()
	location = templateVariable.ReplaceAllStringFunc(template, func(variable string) string {
		value, known := values[strings.Trim(variable, "${}")]
		if !known {
			err = fmt.Errorf("%s is unknown; use $scheme, $host, $http_host, $request_method, $request_uri or $escaped_request_uri", variable)
		}
		return value
	})
	return WithReturnURL(location, template, parameter, url.QueryEscape(t.URL())), err
}

// WithReturnURL adds a query parameter to a location, unless the location's template has it. The default parameter
// is rd. value is not escaped.
func WithReturnURL(location, template, parameter, value string) string {
	start := url.QueryEscape(cmp.Or(parameter, "rd")) + "="
	switch {
	case strings.Contains(template, "?"+start), strings.Contains(template, "&"+start):
		return location
	case strings.Contains(location, "?"):
		return location + "&" + start + value
	}
	return location + "?" + start + value
}
