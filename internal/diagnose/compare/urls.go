package compare

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"unicode"
)

// ParseURLs plans a GET and a HEAD request for each line of a file. It skips empty lines and lines that start with #.
// An error names the line without quoting it, because URLs can hold secrets.
func ParseURLs(file, text string) (*Plan, error) {
	plan := newPlan()
	for n, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		source := fmt.Sprintf("%s:%d", file, n+1)
		u, err := parseURL(line)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", source, err)
		}
		for _, method := range safeMethods() {
			plan.add(source, Request{Method: method, URL: u})
		}
	}
	if len(plan.Requests) == 0 {
		return nil, fmt.Errorf("no URLs found in %s", file)
	}
	return plan, nil
}

func parseURL(text string) (*url.URL, error) {
	text, _, _ = strings.Cut(text, "#") // clients do not send the fragment
	u, err := url.Parse(text)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", strings.ContainsFunc(text, unicode.IsSpace):
		return nil, errors.New("invalid URL: write one URL on each line, such as https://shop.example.com/cart")
	case u.User != nil:
		return nil, errors.New("the URL has a user name: remove it, because requests are sent without a login")
	case strings.ContainsFunc(u.Host, func(r rune) bool { return r == '*' || r > unicode.MaxASCII }):
		return nil, errors.New("invalid host: use a name without a wildcard, and Punycode for an international name")
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if u.Port() != "" && (err != nil || port == 0) {
		return nil, errors.New("invalid port: use a number from 1 to 65535")
	}
	if u.Path == "" {
		u.Path = "/"
	}
	return u, nil
}
