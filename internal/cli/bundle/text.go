package bundle

import (
	"regexp"
	"slices"
	"strings"
)

// Masked replaces each masked value.
const Masked = "[masked]"

// masker masks objects and text. It must see all objects before the first text.
type masker struct{ hidden *literals }

func newMasker() *masker {
	return &masker{&literals{values: map[string]bool{}, words: map[string]bool{}, names: map[string]bool{}, public: map[string]bool{}}}
}

// keyBlock matches a private key in PEM format, even without its end.
var keyBlock = regexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----(.*?-----END [A-Z0-9 ]*-----|[A-Za-z0-9+/=\s\\]*)`)

func maskKeyBlocks(text string) string {
	if !strings.Contains(text, "PRIVATE KEY") {
		return text
	}
	return keyBlock.ReplaceAllLiteralString(text, Masked)
}

// pattern is the shape of a credential.
type pattern struct {
	hints       []string // every match has one of these, in lower case; looking for them is much faster than matching
	match       *regexp.Regexp
	replacement string
}

var patterns = []pattern{
	{[]string{"ls0tls1crudjt"}, regexp.MustCompile(`LS0tLS1CRUdJT[A-Za-z0-9+/=]*`), Masked}, // PEM in base64
	{[]string{"eyj"}, regexp.MustCompile(`eyJ[\w-]{8,}(\.[\w-]*){1,4}`), Masked},            // JWT
	{[]string{"$2", "$apr1$", "$5$", "$6$", "{sha}"}, regexp.MustCompile(`(\$(2[abxy]?|apr1|5|6)\$|\{SHA\})[\w./+=$]{8,}`), Masked},
	// A word after the scheme is prose, as in "basic authentication".
	{[]string{"bearer ", "basic "}, regexp.MustCompile(`\b((?i:bearer|basic) +)([\w.~+/-]+[A-Z0-9_~+/=][\w.~+/=-]*|[\w.~+/-]{20,})`), "${1}" + Masked},
	{[]string{"@"}, regexp.MustCompile(`(://)[^\s/"]*@`), "${1}" + Masked + "@"},
	{[]string{"?"}, regexp.MustCompile(`(://[^\s?"]+\?)[^\s"]+|(\?)[\w.%\[\]-]+=[^\s"]*`), "${1}${2}" + Masked},
	{[]string{"authorization:", "cookie:"}, regexp.MustCompile(`(?i)\b((?:authorization|cookie): *)[^\n"]+`), "${1}" + Masked},
	{[]string{"password=", "passwd=", "secret=", "token=", "key="}, regexp.MustCompile(`(?i)((?:password|passwd|secret|token|api[_-]?key)=)[^\s"&,;]+`), "${1}" + Masked},
}

// text masks the known values, and whatever has the shape of a credential.
func (m *masker) text(s string) string {
	s = m.hidden.mask(maskKeyBlocks(s))
	lower := strings.ToLower(s)
	for _, p := range patterns {
		if slices.ContainsFunc(p.hints, func(hint string) bool { return strings.Contains(lower, hint) }) {
			s = p.match.ReplaceAllString(s, p.replacement)
		}
	}
	return s
}

// message is like text, and also masks quotations. Errors quote the values that cause them, and those may
// come from an object that has since changed, that does not parse, or that the user may not list.
func (m *masker) message(s string) string {
	if s = m.snippetWords(m.text(s)); !strings.ContainsAny(s, "\"'`") {
		return s
	}
	var out strings.Builder
	for line := range strings.Lines(s) {
		body, found := strings.CutSuffix(line, "\n")
		out.WriteString(m.quotations(body))
		if found {
			out.WriteByte('\n')
		}
	}
	return out.String()
}

var (
	snippetMessage = regexp.MustCompile(`[sS]nippet\]?: .*`)
	longWord       = regexp.MustCompile(`[\w+=]{6,}`)
)

// snippetWords masks the unusual words in messages about nginx snippets, which repeat words without quoting them.
func (m *masker) snippetWords(s string) string {
	if !strings.Contains(s, "nippet") {
		return s
	}
	return snippetMessage.ReplaceAllStringFunc(s, func(message string) string {
		return longWord.ReplaceAllStringFunc(message, func(word string) string {
			if ordinaryWord.MatchString(word) || m.hidden.public[word] {
				return word
			}
			return Masked
		})
	})
}

func (m *masker) quotations(line string) string {
	var out strings.Builder
	done, choices := 0, false
	for at := 0; at < len(line); at++ {
		if c := line[at]; c != '"' && c != '`' && (c != '\'' || isAlphanumeric(line, at-1)) {
			continue
		}
		end := closingQuote(line, at)
		before, quoted := line[done:at], line[at+1:end]
		choices = strings.HasSuffix(before, "supported values: ") || choices && before == ", " // the enum of a schema
		if !choices && !m.mayQuote(quoted) {
			quoted = Masked
		}
		done = min(end+1, len(line))
		out.WriteString(before + line[at:at+1] + quoted + line[end:done])
		at = end
	}
	return out.String() + line[done:]
}

// closingQuote returns the position of the mark that ends the quotation at start, or the length of line.
func closingQuote(line string, start int) int {
	for at := start + 1; at < len(line); at++ {
		switch {
		case line[at] == '\\':
			at++
		case line[at] == line[start] && !isAlphanumeric(line, at+1):
			return at
		}
	}
	return len(line)
}

// advice matches the commands that Aether's messages suggest.
var advice = regexp.MustCompile(`^(aetherctl|kubectl|helm)( [a-zA-Z-]+)*$`)

func (m *masker) mayQuote(s string) bool {
	return len(s) <= 1 || m.hidden.public[s] || advice.MatchString(s)
}

// credentialKey matches the names of fields that hold a credential, as opposed to the name of a Secret.
var credentialKey = regexp.MustCompile(`(?i)(password|passwd|token|authorization|cookie|(api|private)[_-]?key|client[_-]?secret)$`)

func (m *masker) field(key, value string) string {
	if value != "" && credentialKey.MatchString(key) {
		return Masked
	}
	return m.message(value)
}

// key masks the name of a field. An ordinary word stays, even if some masked value equals it.
func (m *masker) key(s string) string {
	if ordinaryWord.MatchString(s) {
		return s
	}
	return m.text(s)
}

// messages returns a copy of a JSON tree in which each string is masked as a message.
func (m *masker) messages(tree any) any { return m.messagesAt(tree, "") }

func (m *masker) messagesAt(tree any, key string) any {
	switch v := tree.(type) {
	case string:
		return m.field(key, v)
	case []any:
		out := make([]any, len(v))
		for n, item := range v {
			out[n] = m.messagesAt(item, key)
		}
		return out
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, item := range v {
			out[m.key(k)] = m.messagesAt(item, k)
		}
		return out
	}
	return tree
}
