package waf

import (
	"regexp"
	"slices"
	"unicode/utf8"
)

// singleByteXML matches the start of an XML declaration with a common encoding that extends ASCII.
var singleByteXML = regexp.MustCompile(`(?i)^<\?xml\s[^>]*?encoding\s*=\s*["'](us-ascii|iso-8859-1|iso-8859-15|windows-1252)["']`)

// bodyFor returns the body in the form that one of Coraza's parsers can read.
func (r *request) bodyFor(parser string) []byte {
	switch {
	case parser == "JSON" && r.incomplete && len(r.body) > 0:
		return append(r.body, ` "`...) // The parser would skip a string that the limit cuts.
	case parser == "XML":
		return xmlInUTF8(r.body)
	}
	return r.body
}

// xmlInUTF8 converts a document that [singleByteXML] matches, because the parser rejects all encodings but UTF-8.
// Those encodings differ from ISO 8859-1 only in characters that no rule looks for.
func xmlInUTF8(document []byte) []byte {
	name := singleByteXML.FindSubmatchIndex(document)
	if name == nil {
		return document
	}
	converted := slices.Concat(document[:name[2]], []byte("UTF-8"))
	for _, b := range document[name[3]:] {
		converted = utf8.AppendRune(converted, rune(b))
	}
	return converted
}
