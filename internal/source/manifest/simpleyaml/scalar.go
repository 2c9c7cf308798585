package simpleyaml

import (
	"bytes"
	"strconv"
	"strings"
)

// scalar returns the text of the next scalar. A scalar outside the subset is returned as empty and unquoted.
func (p *parser) scalar(inFlow bool) (text []byte, quoted bool) {
	if quote := p.peek(0); quote == '"' || quote == '\'' {
		text, _, closed := bytes.Cut(p.text[p.at+1:], []byte{quote})
		if !closed || bytes.ContainsAny(text, "\\\n") {
			return nil, false
		}
		p.at += len(text) + len(`""`)
		return text, true
	}
	start, end := p.at, p.at
	for !p.endsPlain(inFlow) {
		if p.at++; p.text[p.at-1] != ' ' {
			end = p.at
		}
	}
	p.at = end
	return p.text[start:end], false
}

// endsPlain reports whether an unquoted scalar ends before the next byte.
func (p *parser) endsPlain(inFlow bool) bool {
	switch p.peek(0) {
	case '\n':
		return true
	case ':':
		return p.atIndicator(':')
	case ' ':
		return p.peek(1) == '#'
	case ',', '?', '[', ']', '{', '}':
		return inFlow
	}
	return false
}

// resolve returns the value of an unquoted scalar. It handles strings, true, false and unsigned decimal
// integers.
func resolve(s string) (any, bool) {
	switch {
	case isString(s):
		return s, true
	case s == "true", s == "false":
		return s == "true", true
	case s == "" || !isDigit(s[0]) || s[0] == '0' && s != "0": // a leading zero means octal
		return nil, false
	}
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}

// isString reports whether an unquoted scalar is certainly a string.
func isString(s string) bool {
	switch {
	case s == "":
		return false
	case isDigit(s[0]): // a duration or an IPv4 address cannot be a number or a timestamp
		return strings.IndexByte("hms", s[len(s)-1]) >= 0 || strings.Count(s, ".") == 3
	case s[0] != '/' && (s[0] < 'a' || s[0] > 'z') && (s[0] < 'A' || s[0] > 'Z'):
		return false
	case len(s) > len("false"):
		return true
	}
	switch strings.ToLower(s) {
	case "y", "n", "yes", "no", "on", "off", "true", "false", "null":
		return false
	}
	return true
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
