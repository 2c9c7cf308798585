package nginx

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
)

var (
	// suiteName matches the name of one cipher suite. The keywords of OpenSSL have no hyphen.
	suiteName = regexp.MustCompile(`^[A-Z0-9]+(?:-[A-Z0-9]+)+$`)
	// inertCipher matches the exclusion of a keyword that covers no supported suite, and the suites of TLS 1.3, which nginx
	// ignores in this list.
	inertCipher = regexp.MustCompile(`^(?:[!-](?:[ae]?NULL|EXP(?:ORT)?|LOW|3?DES|RC[24]|MD5|PSK|SRP|DSS|ADH|AECDH|EDH|DHE?|CAMELLIA|ARIA|SEED|IDEA)|TLS_(?:AES|CHACHA20)_\w+)$`)
)

// ciphers converts an OpenSSL cipher list that names its suites.
func (r *configReader) ciphers() {
	const name, fix = "ssl-ciphers", "so the default suites apply; list others in clients.tls.cipherSuites"
	entries := strings.FieldsFunc(r.text(name), func(c rune) bool { return strings.ContainsRune(":, \t\r\n", c) })
	var suites []configv1.CipherSuite
	var missing []string
	for _, entry := range entries {
		suite := configv1.CipherSuite(entry)
		switch {
		case inertCipher.MatchString(entry):
		case !suiteName.MatchString(strings.TrimPrefix(entry, "!")):
			r.differs(name, "%q is not the name of one cipher suite, "+fix, entry)
			return
		case entry[0] == '!', slices.Contains(entries, "!"+entry), slices.Contains(suites, suite):
		case slices.Contains(configv1.CipherSuites(), suite):
			suites = append(suites, suite)
		default:
			missing = append(missing, entry)
		}
	}
	switch {
	case len(entries) == 0:
		return
	case len(suites) == 0:
		r.differs(name, "the list has no supported suite for TLS 1.2, "+fix)
		return
	case len(missing) > 0:
		r.differs(name, "these suites are not supported, so clients need one of the others: %s", strings.Join(missing, ", "))
	}
	r.clients.TLS = cmp.Or(r.clients.TLS, &configv1.ClientTLS{})
	r.clients.TLS.CipherSuites = suites
}
