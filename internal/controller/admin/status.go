package admin

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
)

// serveStatuses serves [inspect.StatusPath] and [inspect.BriefStatusPath].
func (a *api) serveStatuses(w http.ResponseWriter, r *http.Request) {
	brief := r.URL.Query().Has(inspect.BriefParameter)
	page := inspect.Statuses{Settled: a.Statuses.Settled(), Documents: []inspect.StatusDocument{}}
	var missing []object.Key
	if brief && !page.Settled {
		page.Backlog = a.Statuses.Backlog() // before the documents, so that they include the work that it excludes
	} else {
		missing = a.Statuses.Missing(a.Candidates())
	}
	list := a.Statuses.Documents
	if brief {
		list = a.Statuses.Notable
	}
	documents := list()
	if len(missing) > 0 {
		a.addIdle(&page, missing, documents)
		page.Settled = page.Settled && a.Statuses.Settled() // an object may have been created since the first call
	}
	w.Header().Set("Content-Type", "application/json")
	if err := writeStatuses(w, page, documents); err != nil {
		a.Log.Debug("cannot write inspection response", logkey.Path, inspect.StatusPath, logkey.Error, err)
	}
}

// addIdle lists the objects among missing that are still candidates and have no document. An object that
// is being deleted can briefly look the same.
func (a *api) addIdle(page *inspect.Statuses, missing []object.Key, documents []status.Document) {
	before, idle := sets.New(missing...), map[object.Key]bool{}
	for _, d := range documents {
		before.Delete(d.Key)
	}
	for _, k := range a.Statuses.Missing(a.Candidates()) {
		if before.Has(k) {
			idle[k] = true
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(idle), object.Key.Compare) {
		page.Idle = append(page.Idle, k.String())
	}
	if len(idle) > 0 {
		page.Parents = a.parents(idle)
	}
}

// writeStatuses writes page with the documents in its empty list. It encodes them one at a time, because
// the statuses of 30,000 routes are more than 20 MB of JSON.
func writeStatuses(w io.Writer, page inspect.Statuses, documents []status.Document) error {
	frame, err := json.Marshal(page)
	if err != nil {
		return err
	}
	list := bytes.IndexByte(frame, '[') + 1 // Documents is the first list
	out := bufio.NewWriterSize(w, 32<<10)
	_, _ = out.Write(frame[:list]) // a bufio.Writer keeps its first error, and Flush returns it
	for i, d := range documents {
		text, err := json.Marshal(d.Status)
		if err == nil {
			text, err = json.Marshal(inspect.StatusDocument{Kind: string(d.Key.Kind), Namespace: d.Key.Namespace, Name: d.Key.Name, Generation: d.Generation, Status: text})
		}
		if err != nil {
			return fmt.Errorf("encode status of %s: %w", d.Key, err)
		}
		if i > 0 {
			_ = out.WriteByte(',')
		}
		if _, err := out.Write(text); err != nil {
			return err
		}
	}
	_, _ = out.Write(append(frame[list:], '\n'))
	return out.Flush()
}
