package bundle

import (
	"encoding/base64"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// minLiteral is the length of the shortest value that is searched for. Shorter values occur by chance.
const minLiteral = 6

// maxLiteral is the length of the longest value that is searched for as a whole. Its words always are.
const maxLiteral = 1024

// literals finds the masked values in text.
type literals struct {
	values, words map[string]bool // the masked values, and the words within them
	names         map[string]bool // the names of objects and hosts, which stay even if a masked value equals one
	public        map[string]bool // all keys and values that objects keep

	search  map[string]bool  // the strings to find, and whether they count only as whole words
	lengths map[string][]int // the lengths of the strings in search, longest first, by their first minLiteral bytes
}

var (
	// ordinaryWord matches words of prose, nginx directives and variables, and header names.
	ordinaryWord = regexp.MustCompile(`^[A-Za-z][a-z_]{0,19}(-[A-Z][a-z]*)*$`)
	// timestamp matches times, whose parts would otherwise be masked in every log line.
	timestamp = regexp.MustCompile(`\b\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?\b`)
	// nameLike matches values that may also be a part of an unrelated name.
	nameLike = regexp.MustCompile(`^([A-Za-z][a-z-]{0,14}|\d{1,12}|[a-z0-9-]+(\.[a-z0-9-]+)+)$`)
)

func isSeparator(r rune) bool { return r <= ' ' || strings.ContainsRune("\"'`;,:=&?@#$\\(){}[]<>", r) }

// add remembers a masked value. Messages often repeat only a part, such as one argument in a snippet.
func (l *literals) add(value string) {
	if value = strings.TrimSpace(value); len(value) < minLiteral || l.values[value] {
		return
	}
	if len(value) <= maxLiteral {
		l.values[value] = true
	}
	for word := range strings.FieldsFuncSeq(timestamp.ReplaceAllString(value, " "), isSeparator) {
		if len(word) >= minLiteral && len(word) <= maxLiteral && !ordinaryWord.MatchString(word) {
			l.words[word] = true
		}
	}
}

// compile prepares the search, after the last call of add.
func (l *literals) compile() {
	l.search, l.lengths = map[string]bool{}, map[string][]int{}
	for value := range l.values {
		if !l.names[value] {
			l.searchFor(value)
		}
	}
	for word := range l.words {
		if !l.public[word] {
			l.searchFor(word)
		}
	}
	for _, lengths := range l.lengths {
		slices.SortFunc(lengths, func(a, b int) int { return b - a })
	}
}

func (l *literals) searchFor(value string) {
	if _, err := netip.ParseAddr(value); err == nil {
		return
	}
	if _, err := time.Parse(time.RFC3339, value); err == nil {
		return
	}
	quoted := strconv.Quote(value)
	for _, form := range []string{value, quoted[1 : len(quoted)-1], url.QueryEscape(value), base64.RawStdEncoding.EncodeToString([]byte(value))} {
		l.search[form] = form == value && nameLike.MatchString(value)
		if prefix := form[:minLiteral]; !slices.Contains(l.lengths[prefix], len(form)) {
			l.lengths[prefix] = append(l.lengths[prefix], len(form))
		}
	}
}

// mask replaces each occurrence of a masked value. Its time does not grow with the number of values.
func (l *literals) mask(text string) string {
	var out strings.Builder
	done := 0 // the end of the last occurrence
	for at := 0; at+minLiteral <= len(text); at++ {
		end := l.match(text, at)
		if end > done && at >= done { // occurrences that overlap share one mark
			out.WriteString(text[done:at] + Masked)
		}
		done = max(done, end)
	}
	if done == 0 {
		return text
	}
	return out.String() + text[done:]
}

// match returns the end of the longest value that starts at a position, or 0.
func (l *literals) match(text string, at int) int {
	for _, n := range l.lengths[text[at:at+minLiteral]] {
		if end := at + n; end <= len(text) {
			if wholeWord, found := l.search[text[at:end]]; found && (!wholeWord || !continues(text, at-1, -1) && !continues(text, end, 1)) {
				return end
			}
		}
	}
	return 0
}

// continues reports whether a name goes on at a position, in the direction of step.
func continues(text string, at, step int) bool {
	if at >= 0 && at < len(text) && strings.ContainsRune(".-_", rune(text[at])) {
		at += step
	}
	return isAlphanumeric(text, at)
}

func isAlphanumeric(text string, at int) bool {
	if at < 0 || at >= len(text) {
		return false
	}
	c := text[at]
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}
