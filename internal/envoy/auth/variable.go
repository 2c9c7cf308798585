package auth

import (
	"errors"
	"fmt"
	"net/netip"
	"net/textproto"
	"regexp"
	"strings"
)

// maxExpansion limits the values of all variables in the headers of one check, in bytes. A template could otherwise
// multiply a large header in the memory of a shared proxy.
const maxExpansion = 128 << 10

// maxVariables limits the variables in one header, because each can cause a search of all cookies.
const maxVariables = 8

var (
	headerName = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,63}$`)
	// reservedHeader matches the headers that select the destination of a check or frame it.
	reservedHeader = regexp.MustCompile(`^(x-envoy-.*|x-aether-.*|host|connection|content-length|expect|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$`)
)

// ValidateHeader returns an error unless [External.SetHeaders] can have an entry.
func ValidateHeader(name, template string) error {
	switch {
	case !headerName.MatchString(name):
		return errors.New("the name of a header must have 1 to 64 letters, digits and dashes")
	case reservedHeader.MatchString(name):
		return fmt.Errorf("the header %s is reserved for the proxy", name)
	case strings.ContainsFunc(template, func(c rune) bool { return c < ' ' || c > '~' }):
		return fmt.Errorf("the value of %s must be printable ASCII", name)
	case len(templateVariable.FindAllStringIndex(template, maxVariables+1)) > maxVariables:
		return fmt.Errorf("the value of %s has more than %d variables", name, maxVariables)
	}
	_, err := Variables{}.Expand(map[string]string{name: template})
	return err
}

// Variables holds the parts of a request that the headers of its check can use.
type Variables struct {
	Target
	Client netip.Addr
	Header textproto.MIMEHeader
}

// Expand replaces the variables in the values of headers.
func (v Variables) Expand(templates map[string]string) (headers map[string]string, err error) {
	if len(templates) == 0 {
		return nil, nil
	}
	values, size := v.variables(), 0
	values["remote_addr"] = v.Client.Unmap().String()
	replace := func(variable string) string {
		if err != nil {
			return ""
		}
		name := strings.Trim(variable, "${}")
		value, known := values[name]
		if !known {
			value, err = v.fromHeader(name)
		}
		size += len(value)
		if size > maxExpansion {
			err = fmt.Errorf("the variables in the headers exceed %d bytes", maxExpansion)
		}
		return value
	}
	headers = make(map[string]string, len(templates))
	for name, template := range templates {
		headers[name] = templateVariable.ReplaceAllStringFunc(template, replace)
	}
	return headers, err
}

// fromHeader returns the value of $http_NAME or $cookie_NAME.
func (v Variables) fromHeader(variable string) (string, error) {
	kind, name, _ := strings.Cut(variable, "_")
	switch {
	case strings.EqualFold(variable, "http_cookie"):
		return strings.Join(v.Header.Values("cookie"), "; "), nil
	case kind == "http" && name != "":
		return strings.Join(v.Header.Values(strings.ReplaceAll(name, "_", "-")), ", "), nil
	case kind == "cookie" && name != "":
		return v.cookie(name), nil
	}
	return "", errors.New("a variable is unknown; use $scheme, $host, $request_method, $request_uri, $escaped_request_uri, $remote_addr, $http_NAME or $cookie_NAME")
}

// cookie returns the first cookie that has a name in any case, as nginx does.
func (v Variables) cookie(name string) string {
	for _, line := range v.Header.Values("cookie") {
		for pair := range strings.SplitSeq(line, ";") {
			if own, value, _ := strings.Cut(strings.TrimSpace(pair), "="); strings.EqualFold(own, name) {
				return value
			}
		}
	}
	return ""
}
