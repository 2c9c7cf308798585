package route

import (
	"fmt"
	"regexp"
	"unicode"
)

// The properties of a request that a [Part] can have. Times are those of the request's start, in UTC.
const (
	UnixTime       = "unix time" // seconds, with three decimals
	ISOTime        = "ISO time"
	LogTime        = "log time" // as in the Common Log Format
	Protocol       = "protocol" // such as HTTP/2.0
	ClientPort     = "client port"
	PeerAddress    = "peer address"
	LocalAddress   = "local address"
	ProxyHostname  = "proxy hostname"
	TLSVersion     = "TLS version"
	TLSCipher      = "TLS cipher"
	TLSServerName  = "TLS server name"
	ResponseStatus = "response status" // only in a response header
	BackendAddress = "backend address" // with the port; only in a response header
)

var propertyFormats = map[string]string{
	UnixTime:       "%START_TIME(%s.%3f)%",
	ISOTime:        "%START_TIME(%Y-%m-%dT%H:%M:%S)%+00:00",
	LogTime:        "%START_TIME(%d/%b/%Y:%H:%M:%S)% +0000",
	Protocol:       "%PROTOCOL%%CEL(request.protocol.contains('.') ? '' : '.0')%",
	ClientPort:     "%CEL(source.port == 0 ? '' : source.port)%", // an address from a header has no port
	PeerAddress:    "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%",
	LocalAddress:   "%DOWNSTREAM_DIRECT_LOCAL_ADDRESS_WITHOUT_PORT%",
	ProxyHostname:  "%HOSTNAME%",
	TLSVersion:     "%DOWNSTREAM_TLS_VERSION%",
	TLSCipher:      "%DOWNSTREAM_TLS_CIPHER%",
	TLSServerName:  "%REQUESTED_SERVER_NAME%",
	ResponseStatus: "%RESPONSE_CODE%",
	BackendAddress: "%UPSTREAM_REMOTE_ADDRESS%",
}

// MaxEntryName is the longest name of an [Argument] or a [Cookie], in bytes. Envoy limits the regex of an expression
// to a program size of 100.
const MaxEntryName = 48

var entryName = regexp.MustCompile(fmt.Sprintf(`^\w{1,%d}$`, MaxEntryName))

// extract returns the format for the group of the first match. It yields nothing without a match.
func extract(source, pattern string) string {
	return `%CEL(re.extract(` + source + `, r'` + pattern + `', r'\1'))%`
}

// anyCase returns a regex for a name in any letter case. With (?i), k and s would also match non-ASCII letters, which
// makes the program too large.
func anyCase(name string) (regex string) {
	for _, r := range name {
		regex += fmt.Sprintf("[%c%c]", unicode.ToUpper(r), unicode.ToLower(r))
	}
	return regex
}

// checkSource validates the texts that become a part of an expression.
func (p Part) checkSource() error {
	switch {
	case (p.Kind == Argument || p.Kind == Cookie) && !entryName.MatchString(p.Text):
		return fmt.Errorf("the name %q must have 1 to %d letters, digits and underscores", p.Text, MaxEntryName)
	case p.Kind == QueryMark && p.Text != "?" && p.Text != "&":
		return fmt.Errorf("%q cannot precede a query", p.Text)
	case p.Kind == Property && propertyFormats[p.Text] == "":
		return fmt.Errorf("the property %q is unknown", p.Text)
	}
	return nil
}
