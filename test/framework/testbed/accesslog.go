package testbed

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"aether.io/aether/test/framework/must"
)

const accessLogSuffix = ".access"

// LogEntry is a line of an access log.
type LogEntry struct {
	Source string `json:"-"` // gateway, mesh-gateway, client-node or backend-node
	Line   string `json:"-"` // all fields, as JSON

	Path      string `json:"path"` // empty for TCP
	Status    int    `json:"status"`
	Flags     string `json:"flags"`
	Details   string `json:"details"`
	BytesSent int64  `json:"bytes_sent"`
}

func (b *Bed) accessLogPath(source string) string {
	return filepath.Join(b.dir, source+accessLogSuffix)
}

// AccessLog returns the entries of all Envoys so far. Envoy writes them every 200 ms.
func (b *Bed) AccessLog() (entries []LogEntry) {
	for _, path := range must.OrPanic(filepath.Glob(b.accessLogPath("*"))) {
		text := must.OrPanic(os.ReadFile(path))
		complete := text[:bytes.LastIndexByte(text, '\n')+1]
		for line := range bytes.Lines(complete) {
			e := LogEntry{Source: strings.TrimSuffix(filepath.Base(path), accessLogSuffix), Line: string(bytes.TrimSpace(line))}
			err := json.Unmarshal(line, &e)
			if err != nil {
				b.t.Errorf("parse the access log of %s: %v: %s", e.Source, err, line)
			}
			entries = append(entries, e)
		}
	}
	return entries
}
