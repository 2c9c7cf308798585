package authservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/textproto"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/auth"
)

// headersToRemove is the header in which an authorization service lists request headers that the backend must not get.
const headersToRemove = "x-envoy-auth-headers-to-remove"

// external asks an HTTP authorization service about each request.
type external struct {
	*auth.External
	client *http.Client
}

func (e external) check(ctx context.Context, r *request) answer {
	ctx, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	a, err := e.ask(ctx, r)
	if detailed, hasURL := errors.AsType[*url.Error](err); hasURL { // the URL may have the client's query
		err = detailed.Err
	}
	if err != nil {
		return e.failure(err)
	}
	return a
}

func (e external) failure(err error) answer {
	err = fmt.Errorf("ask the authorization service: %w", err)
	if e.StatusOnly {
		return fail(http.StatusInternalServerError, "The authorization service has failed.", err)
	}
	return fail(http.StatusServiceUnavailable, "The authorization service is unavailable.", err)
}

func (e external) ask(ctx context.Context, r *request) (answer, error) {
	target := cmp.Or(e.URL, "http://"+r.Authority+cmp.Or(e.Path, strings.TrimRight(e.PathPrefix, "/")+escapeStrayPercents(r.URI)))
	req, err := http.NewRequestWithContext(ctx, cmp.Or(e.Method, r.Method), target, http.NoBody)
	if err != nil {
		return answer{}, err
	}
	req.Header = e.headers(r)
	if req.Method == "QUERY" { // Envoy rejects this method without a type, even if there is no body
		req.Header.Set("content-type", r.value("content-type"))
	}
	if err := e.setHeaders(req.Header, r); err != nil {
		return answer{}, err
	}
	resp, err := e.client.Do(req)
	if err != nil {
		return answer{}, err
	}
	defer resp.Body.Close()
	cookies := resp.Header.Values("set-cookie") // they let the service start or renew a session
	var denialCookies []string
	if e.DenialCookies {
		denialCookies = cookies
	}
	switch status := resp.StatusCode; {
	case status == http.StatusOK, e.Any2xx && status/100 == 2:
		return e.admit(resp.Header).with("set-cookie", cookies...), nil
	case e.StatusOnly && status != http.StatusUnauthorized && status != http.StatusForbidden:
		return e.failure(fmt.Errorf("status %d", status)).with("set-cookie", denialCookies...), nil
	case status < http.StatusOK, status >= http.StatusInternalServerError:
		return answer{}, fmt.Errorf("status %d", status)
	case status == http.StatusUnauthorized && e.SignInURL != "":
		return e.signIn(r).with("set-cookie", cookies...), nil
	case e.StatusOnly:
		return deny(status, http.StatusText(status)+".").with("www-authenticate", resp.Header.Values("www-authenticate")...).with("set-cookie", denialCookies...), nil
	}
	body, err := io.ReadAll(resp.Body)
	maps.DeleteFunc(resp.Header, func(name string, _ []string) bool { return endsHere(name) })
	return answer{status: resp.StatusCode, header: resp.Header, body: string(body)}, err
}

// admit allows a request, and changes it according to the headers of the service's response.
func (e external) admit(header http.Header) answer {
	a := answer{allowed: true, identity: http.Header{}, header: http.Header{}}
	for _, name := range e.IdentityHeaders {
		if values := header.Values(name); len(values) > 0 {
			a.identity.Set(name, strings.Join(values, ","))
		}
	}
	if e.ClearAuthorization && len(a.identity.Values(auth.Authorization)) == 0 {
		a.removed = []string{auth.Authorization}
	}
	switch cookies := strings.Join(header.Values("cookie"), "; "); {
	case !e.ReplaceCookies:
	case cookies == "":
		a.removed = append(a.removed, "cookie")
	default:
		a.identity.Set("cookie", cookies)
	}
	// As in Envoy's own check. Envoy ignores the names that are not identity headers.
	for name := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(header.Values(headersToRemove), " "), ",", " ")) {
		a.removed = append(a.removed, strings.ToLower(asUTF8(name)))
	}
	return a
}

func (e external) signIn(r *request) answer {
	location, err := auth.SignInURL(e.SignInURL, e.SignInParameter, r.Target)
	if err != nil {
		return e.failure(err)
	}
	return redirect(http.StatusFound, location)
}

// setHeaders applies the policy's own headers to those of a check.
func (e external) setHeaders(out http.Header, r *request) error {
	own, err := auth.Variables{Target: r.Target, Client: r.client, Header: textproto.MIMEHeader(r.header)}.Expand(e.SetHeaders)
	if err != nil {
		return err
	}
	for name, value := range own {
		if value == "" && name != "user-agent" { // Go would add its own
			out.Del(name)
		} else {
			out.Set(name, value)
		}
	}
	return nil
}

var percent = regexp.MustCompile(`%([[:xdigit:]]{2})?`)

// escapeStrayPercents makes a path such as /100% valid, which Envoy accepts and Go does not.
func escapeStrayPercents(uri string) string {
	return percent.ReplaceAllStringFunc(uri, func(match string) string {
		if match == "%" {
			return "%25"
		}
		return match
	})
}

// headers returns the headers of a check. It overwrites all that describe the request, so that a client cannot
// ask about another one.
func (e external) headers(r *request) http.Header {
	out, chosen := http.Header{"User-Agent": {""}}, e.ClientHeaders() // an empty value suppresses Go's own
	for name, values := range r.header {
		// Many servers cannot tell X_Original_URL from X-Original-URL.
		if !endsHere(name) && (e.AllHeaders && !strings.Contains(name, "_") || slices.Contains(chosen, strings.ToLower(name))) {
			out[name] = values
			if !e.AllHeaders && name != "Cookie" { // one line, as in Envoy's own check
				out.Set(name, r.value(name))
			}
		}
	}
	if e.URL != "" { // a trusted proxy may have passed on the client's value, and Host no longer tells
		out.Set("x-forwarded-host", r.Authority)
	}
	out.Set("x-forwarded-method", r.Method)
	out.Set("x-forwarded-uri", r.URI)
	out.Set("x-original-method", r.Method)
	out.Set("x-original-url", r.URL())
	if e.AllHeaders || e.SignInURL != "" {
		out.Set("x-auth-request-redirect", r.URI)
		out.Set("x-original-uri", r.URI)
		out.Set("x-real-ip", r.client.Unmap().String())
	}
	if e.StatusOnly {
		out.Set("x-scheme", r.Scheme)
		out.Set("x-sent-from", auth.SentFrom)
	}
	return out
}

// endsHere reports whether a header concerns one connection, the body or Envoy, and is therefore not passed on.
func endsHere(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, "x-envoy-") || slices.Contains([]string{
		"accept-encoding", "connection", "content-length", "expect", "host", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade",
	}, name)
}
