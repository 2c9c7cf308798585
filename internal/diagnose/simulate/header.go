package simulate

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/hcm"
)

// VerifyClient applies the changes of a filter chain that has its own client certificate settings, for a client with
// a valid certificate. The headers with the certificate's names stay unset.
func (r *Received) VerifyClient(label string, headers []hcm.CertificateHeader) {
	for _, h := range headers {
		if len(r.Values(h.Name)) > 0 {
			r.Removed[h.Name] = fromCertificate
			r.Headers = slices.DeleteFunc(r.Headers, func(o Header) bool { return o.Name == h.Name })
		}
		if h.Detail == "Result" {
			r.add(Header{Name: h.Name, Value: "SUCCESS"})
		}
	}
	r.add(Header{Name: hcm.ClientsHeader, Value: label})
}

// changeLocation returns the Location header of a redirect after a route's header changes, or "" if they remove it.
func (r Request) changeLocation(m *routev3.Route, location string) (string, error) {
	if slices.ContainsFunc(m.GetResponseHeadersToRemove(), isLocation) {
		location = ""
	}
	for _, c := range m.GetResponseHeadersToAdd() {
		overwrites := c.GetAppendAction() == corev3.HeaderValueOption_OVERWRITE_IF_EXISTS_OR_ADD
		if !isLocation(c.GetHeader().GetKey()) || location != "" && !overwrites {
			continue
		}
		text, err := r.format(c.GetHeader().GetValue())
		if err != nil {
			return "", fmt.Errorf("header location: %w", err)
		}
		location = cmp.Or(text, location)
	}
	return location, nil
}

func isLocation(header string) bool { return strings.EqualFold(header, "location") }

// formatCommand matches a command of an Envoy format string, or an escaped percent sign.
var formatCommand = regexp.MustCompile(`%[^%]*%`)

// format evaluates an Envoy format string for a redirect.
func (r Request) format(text string) (out string, err error) {
	values := map[string]string{
		"%%": "%", "%PATH(NQ:PATH)%": r.Path, "%CEL(request.query)%": strings.TrimPrefix(r.Query, "?"),
		"%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%": cmp.Or(r.Address, r.Client.String()),
	}
	values[hcm.ForwardedHostname] = WithoutPort(r.joined(hcm.ForwardedHost))
	out = formatCommand.ReplaceAllStringFunc(text, func(command string) string {
		if name, isHeader := strings.CutPrefix(command, "%REQ("); isHeader {
			return strings.Join(r.Values(strings.TrimSuffix(name, ")%")), ",")
		}
		if strings.HasPrefix(command, "%RESP(") && command != "%RESP(location)%" { // no backend has responded
			return ""
		}
		if value, known := r.evaluate(command); known {
			return value
		}
		value, known := values[command]
		if !known {
			err = fmt.Errorf("format command %s is not supported", command)
		}
		return value
	})
	return out, err
}

// The expressions that read the query and the cookies.
var (
	queryMark  = regexp.MustCompile(`^%CEL\(request\.query == '' \? '' : '(.)'\)%$`)
	extraction = regexp.MustCompile(`^%CEL\(re\.extract\(request\.(query|headers\['cookie'\]), r'(.*)', r'\\1'\)\)%$`)
)

// evaluate returns the result of one of those expressions, or false for another command.
func (r Request) evaluate(command string) (string, bool) {
	source := strings.TrimPrefix(r.Query, "?")
	if part := queryMark.FindStringSubmatch(command); part != nil {
		return part[1][:min(len(source), 1)], true
	}
	part := extraction.FindStringSubmatch(command)
	if part == nil {
		return "", false
	}
	if part[1] != "query" {
		source = strings.Join(r.Values("cookie"), ",")
	}
	re, err := regexp.Compile(strings.ReplaceAll(part[2], `\C`, "."))
	if err != nil {
		return "", false
	}
	return append(re.FindStringSubmatch(source), "", "")[1], true
}
