// Package audit reads the audit log of a test API server. It returns every entry; the server's audit
// policy decides which requests are logged.
package audit

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

// Write is the audit entry of one write request.
type Write struct {
	Verb      string
	User      struct{ Username string }
	UserAgent string
	ObjectRef struct{ Namespace, Name, Resource, Subresource, APIGroup string }
	Response  struct{ Code int } `json:"responseStatus"`
}

// Program returns the client's executable name, taken from its user agent.
func (w Write) Program() string {
	name, _, _ := strings.Cut(w.UserAgent, "/")
	return name
}

// Succeeded reports whether the request succeeded.
func (w Write) Succeeded() bool { return w.Response.Code < http.StatusMultipleChoices }

// String returns the verb, resource and object of the request.
func (w Write) String() string {
	return fmt.Sprintf("%s %s/%s %s/%s", w.Verb, w.ObjectRef.Resource, w.ObjectRef.Subresource, w.ObjectRef.Namespace, w.ObjectRef.Name)
}

// Size returns the size of the log in bytes, for use as an offset with [Since].
func Size(log string) (int64, error) {
	info, err := os.Stat(log)
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Since returns the entries after byte offset at. It fails if the log is shorter than the offset,
// because the log was then rotated and entries would be missed.
func Since(log string, at int64) ([]Write, error) {
	f, err := os.Open(log)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() < at {
		return nil, fmt.Errorf("%s has %d bytes but had %d: the log was rotated", log, info.Size(), at)
	}
	if _, err := f.Seek(at, io.SeekStart); err != nil {
		return nil, err
	}
	var out []Write
	lines := bufio.NewReader(f)
	for { // A partially written last line is ignored.
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		var w Write
		if err := json.Unmarshal(line, &w); err != nil {
			return nil, fmt.Errorf("%s: %w: %s", log, err, line)
		}
		out = append(out, w)
	}
}
