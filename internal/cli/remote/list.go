package remote

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"aether.io/aether/internal/kube/liststream"
)

// pageSize is the maximum number of objects in one list response.
const pageSize = 500

// largePageTimeout limits a page of Secrets, ConfigMaps or CRDs, which can hold 500 MB.
const largePageTimeout = 2 * time.Minute

// acceptMetadata asks for a list of metadata. A server that cannot produce one sends whole objects.
const acceptMetadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

// NotListedError means that the user may not list a kind, or that its CRD is not installed.
type NotListedError struct {
	Reason       string
	NotInstalled bool // the API server does not serve the kind
}

func (e *NotListedError) Error() string { return e.Reason }

// List returns all objects of a collection as JSON, in API order. An example of path is
// /apis/gateway.networking.k8s.io/v1/gateways. The error is a [*NotListedError] if only this kind
// is unavailable.
func (i *Installation) List(ctx context.Context, path string) ([]json.RawMessage, error) {
	return i.list(ctx, listRequest{path: path, timeout: largePageTimeout})
}

type listRequest struct {
	path, selector string
	timeout        time.Duration                                  // per page
	reduce         func(json.RawMessage) (json.RawMessage, error) // applied to each item on arrival; may be nil
	metadataOnly   bool
	unthrottled    bool // the caller limits the load itself
}

func (i *Installation) list(ctx context.Context, r listRequest) ([]json.RawMessage, error) {
	var out []json.RawMessage
	collect := func(item *json.RawMessage) (err error) {
		if r.reduce != nil {
			*item, err = r.reduce(*item)
		}
		out = append(out, *item)
		return err
	}
	for token := ""; ; {
		next, err := i.listPage(ctx, r, token, collect)
		switch {
		case apierrors.IsForbidden(err):
			return nil, &NotListedError{Reason: "you do not have permission to list it in all namespaces"}
		case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
			return nil, &NotListedError{Reason: "its CRD is not installed", NotInstalled: true}
		case err != nil:
			return nil, i.Explain(err, "list", r.path, "")
		case next == "":
			return out, nil
		}
		token = next
	}
}

// listPage visits the items of one page and returns the continue token of the next.
func (i *Installation) listPage(ctx context.Context, r listRequest, token string, visit func(*json.RawMessage) error) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	request := i.lists.Get().AbsPath(r.path).Param("limit", strconv.Itoa(pageSize))
	if token != "" {
		request = request.Param("continue", token)
	}
	if r.selector != "" {
		request = request.Param("fieldSelector", r.selector)
	}
	if r.metadataOnly {
		request = request.SetHeader("Accept", acceptMetadata)
	}
	if r.unthrottled {
		request = request.Throttle(nil)
	}
	body, err := request.Stream(ctx)
	if err != nil {
		return "", err
	}
	defer body.Close()
	meta, err := liststream.Decode(body, func() *json.RawMessage { return new(json.RawMessage) }, visit)
	return meta.Continue, err
}
