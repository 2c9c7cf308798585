package podtap

import (
	"bytes"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"aether.io/aether/internal/mesh/observe"
)

const (
	maxName = 253 // bytes in a DNS name

	tlsHandshake    = "\x16\x03" // starts a record of the handshake
	tlsBeforeIDs    = 4 + 2 + 32 // bytes of a ClientHello before its session ID
	tlsServerName   = 0          // the type of the extension
	hpackTableBytes = 4096
)

var (
	requestLine      = regexp.MustCompile(`^([A-Z][-A-Z_]*) (\S+) HTTP/1\.([01])\r?\n`)
	requestLineStart = regexp.MustCompile(`^[A-Z][-A-Z_]*( \S*( [HTP/1.0]*\r?)?)?$`)
	claimedName      = regexp.MustCompile(`^((?:[-\w]+\.)*[-\w]*[A-Za-z][-\w]*)\.?(?::\d*)?$`)
)

// classify reads the first data of a client. Unless the result is final, more data can change it.
func classify(data []byte) (o observe.Opening, final bool) {
	var name string
	line := requestLine.FindSubmatch(data)
	switch {
	case startsLike(data, tlsHandshake):
		o.Sent = observe.SentTLS
		name, final = serverName(data)
	case startsLike(data, http2.ClientPreface):
		o.Sent = observe.SentHTTP
		name, final = authority(data)
	case line != nil:
		o.Sent, name, final = request(line, data[len(line[0]):])
	case !requestLineStart.Match(data):
		return observe.Opening{Sent: observe.SentOther}, true
	case !bytes.Contains(data, []byte(" /")):
		return observe.Opening{Sent: observe.SentOther}, false
	}
	if !final {
		return observe.Opening{Sent: observe.SentUnreadable}, false
	}
	o.Name = hostname(name)
	return o, true
}

func startsLike(data []byte, prefix string) bool {
	n := min(len(data), len(prefix))
	return string(data[:n]) == prefix[:n]
}

// hostname returns "" for an address, and for other text that is no DNS name.
func hostname(text string) string {
	m := claimedName.FindStringSubmatch(text)
	if len(m) < 2 || len(m[1]) > maxName {
		return ""
	}
	return strings.Clone(strings.ToLower(m[1]))
}

// request reads a request of HTTP/1, given the groups of requestLine.
func request(line [][]byte, headers []byte) (sent observe.Sent, host string, final bool) {
	method, target, minor := string(line[1]), string(line[2]), string(line[3])
	if method == "CONNECT" {
		return observe.SentProxy, target, true
	}
	u, err := url.Parse(target)
	if err == nil && u.IsAbs() {
		return observe.SentProxy, u.Host, true
	}
	sent = observe.SentHTTP
	if minor == "0" {
		sent = observe.SentHTTP10
	}
	if strings.ContainsFunc(target, func(r rune) bool { return r > unicode.MaxASCII }) { // Envoy never reads the Host
		return sent, "", true
	}
	for header := range strings.Lines(string(headers)) {
		name, value, _ := strings.Cut(strings.TrimSpace(header), ":")
		if strings.HasSuffix(header, "\n") && (name == "" || strings.EqualFold(name, "host")) {
			return sent, strings.TrimSpace(value), true
		}
	}
	return sent, "", false
}

// authority returns the :authority of the first request of an HTTP/2 connection.
func authority(data []byte) (name string, final bool) {
	frames := http2.NewFramer(nil, bytes.NewReader(data[min(len(data), len(http2.ClientPreface)):]))
	frames.SetMaxReadFrameSize(maxOpeningBytes)
	frames.ReadMetaHeaders = hpack.NewDecoder(hpackTableBytes, nil)
	frames.MaxHeaderListSize = 4 * maxOpeningBytes
	for { // ends with the data
		frame, err := frames.ReadFrame()
		if err != nil {
			return "", false
		}
		if headers, is := frame.(*http2.MetaHeadersFrame); is {
			return headers.PseudoValue("authority"), true
		}
	}
}

// handshake joins the content of the TLS records, of which the last may be cut short.
func handshake(records cryptobyte.String) (content cryptobyte.String) {
	var length uint16
	for records.Skip(3) && records.ReadUint16(&length) {
		n := min(int(length), len(records))
		content = append(content, records[:n]...)
		records = records[n:]
	}
	return content
}

// serverName returns the SNI of a ClientHello (RFC 8446, section 4.1.2), which may be cut short after that extension.
func serverName(data []byte) (name string, final bool) {
	var field cryptobyte.String
	var left, kind uint16
	hello := handshake(data)
	valid := hello.Skip(tlsBeforeIDs) && hello.ReadUint8LengthPrefixed(&field) && hello.ReadUint16LengthPrefixed(&field) &&
		hello.ReadUint8LengthPrefixed(&field) && hello.ReadUint16(&left)
	for valid && left > 0 {
		valid = hello.ReadUint16(&kind) && hello.ReadUint16LengthPrefixed(&field)
		if valid && kind == tlsServerName {
			var host cryptobyte.String
			valid = field.Skip(3) && field.ReadUint16LengthPrefixed(&host)
			return string(host), valid
		}
		left -= 4 + uint16(len(field))
	}
	return "", valid
}
