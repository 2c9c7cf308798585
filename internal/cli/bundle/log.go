package bundle

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strings"
)

// Program identifies the writer of a log.
type Program int

// The programs whose logs a bundle holds.
const (
	Aether Program = iota
	Envoy
)

// maxLine is the length of the longest log line that is kept. A cut could split a credential, so
// longer lines are replaced.
const maxLine = 16 << 10

// envoyLine matches Envoy's own messages at level info and above. Access logs share Envoy's output,
// and its debug messages hold the headers of requests.
var envoyLine = regexp.MustCompile(`^\[\d{4}-\d\d-\d\d [\d:.]+\]\[\d+\]\[(info|warning|error|critical)\]\[`)

// unescapeEnvoy restores the quotation marks that --log-format-escaped has escaped.
var unescapeEnvoy = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\'`, `'`, `\?`, `?`)

// Tail returns the last lines of a log that a bundle may hold, at most limit of them. Each ends with a
// line break. After an error, it also returns the lines that it has read.
func Tail(r io.Reader, p Program, limit int) ([]string, error) {
	in := bufio.NewReaderSize(r, maxLine)
	var lines []string
	for {
		text, err := in.ReadSlice('\n')
		line, wanted := string(text), p == Aether || envoyLine.Match(text)
		for errors.Is(err, bufio.ErrBufferFull) {
			line = "[a long line is omitted]\n"
			_, err = in.ReadSlice('\n')
		}
		if wanted && strings.HasSuffix(line, "\n") { // an unfinished line could end within a credential
			if p == Envoy {
				line = unescapeEnvoy.Replace(line)
			}
			lines = append(lines, line)
			lines = lines[max(0, len(lines)-limit):]
		}
		if errors.Is(err, io.EOF) {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
	}
}

// logLine masks a line. In Aether's JSON records, quotation marks count only within the values.
func (m *masker) logLine(line string) string {
	if !strings.HasPrefix(line, "{") || !json.Valid([]byte(line)) {
		return m.message(line)
	}
	var out strings.Builder
	key := ""
	for {
		start := strings.IndexByte(line, '"')
		if start < 0 {
			return out.String() + line
		}
		end := closingQuote(line, start) + 1
		var text string
		_ = json.Unmarshal([]byte(line[start:end]), &text) // the line is valid JSON
		if strings.HasPrefix(line[end:], ":") {
			key, text = text, m.key(text)
		} else {
			text = m.field(key, text)
		}
		out.WriteString(line[:start] + encode(text, "", ""))
		line = line[end:]
	}
}
