package remote

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	timeout        time.Duration // per page
	metadataOnly   bool
	unthrottled    bool // the caller limits the load itself
}

func (i *Installation) list(ctx context.Context, r listRequest) ([]json.RawMessage, error) {
	var out []json.RawMessage
	_, err := i.visitList(ctx, r, func(item *json.RawMessage) error {
		out = append(out, *item)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// visitList visits the items of all pages as they arrive, and returns the list's resource version.
func (i *Installation) visitList(ctx context.Context, r listRequest, visit func(*json.RawMessage) error) (string, error) {
	for token := ""; ; {
		page, err := i.listPage(ctx, r, token, visit)
		switch {
		case apierrors.IsForbidden(err):
			return "", &NotListedError{Reason: "you do not have permission to list it in all namespaces"}
		case apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
			return "", &NotListedError{Reason: "its CRD is not installed", NotInstalled: true}
		case err != nil:
			return "", i.Explain(err, "list", r.path, "")
		case page.Continue == "":
			return page.ResourceVersion, nil
		}
		token = page.Continue
	}
}

func (i *Installation) listPage(
	ctx context.Context, r listRequest, token string, visit func(*json.RawMessage) error,
) (metav1.ListMeta, error) {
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
		return metav1.ListMeta{}, err
	}
	defer body.Close()
	return liststream.Decode(body, func() *json.RawMessage { return new(json.RawMessage) }, visit)
}
