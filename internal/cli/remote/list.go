package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// pageSize is the maximum number of objects in one list response.
const pageSize = 500

// NotListedError means that the user may not list a kind, or that its CRD is not installed.
type NotListedError struct {
	Reason       string
	NotInstalled bool // the API server does not serve the kind
}

func (e *NotListedError) Error() string { return e.Reason }

// List returns all objects of a collection as JSON, in API order. An example of path is
// /apis/gateway.networking.k8s.io/v1/gateways, and selector is an optional field selector. The error
// is a [*NotListedError] if only this kind is unavailable.
func (i *Installation) List(ctx context.Context, path, selector string) ([]json.RawMessage, error) {
	var out []json.RawMessage
	next := ""
	// Each page has its own timeout.
	for {
		request := i.core.RESTClient().Get().AbsPath(path).Param("limit", strconv.Itoa(pageSize))
		if next != "" {
			request = request.Param("continue", next)
		}
		if selector != "" {
			request = request.Param("fieldSelector", selector)
		}
		text, err := request.Do(ctx).Raw()
		switch {
		case apierrors.IsForbidden(err):
			return nil, &NotListedError{Reason: "you do not have permission to list it in all namespaces"}
		case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
			return nil, &NotListedError{Reason: "its CRD is not installed", NotInstalled: true}
		case err != nil:
			return nil, i.Explain(err, "list", path, "")
		}
		var page struct {
			Metadata struct {
				Continue string `json:"continue"`
			} `json:"metadata"`
			Items []json.RawMessage `json:"items"`
		}
		if err := json.Unmarshal(text, &page); err != nil {
			return nil, fmt.Errorf("read the list of %s: %w", path, err)
		}
		out = append(out, page.Items...)
		if next = page.Metadata.Continue; next == "" {
			return out, nil
		}
	}
}
