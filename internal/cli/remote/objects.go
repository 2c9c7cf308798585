package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
)

// Listing holds the objects of one kind, or the reason why they are unavailable.
type Listing struct {
	Items     []json.RawMessage
	NotListed *NotListedError
}

// ListKinds lists every kind that Aether reads, each at the best version that the cluster serves.
// Secrets and ConfigMaps that nothing references have only a name and a namespace. The Installation
// caches the others, so a caller that lists repeatedly should keep it, and must not modify the items.
func (i *Installation) ListKinds(ctx context.Context) (map[object.Kind]Listing, error) {
	out := map[object.Kind]Listing{}
	referenced := map[object.Key]bool{}
	for _, credentials := range []bool{false, true} { // the references must be known first
		for _, d := range routing.Kinds() {
			if d.Kind.IsCredential() != credentials {
				continue
			}
			list := i.listKind
			if credentials {
				list = i.listCredentials
			}
			items, err := list(ctx, d, referenced)
			notListed, is := errors.AsType[*NotListedError](err)
			if err != nil && !is {
				return nil, err
			}
			out[d.Kind] = Listing{Items: items, NotListed: notListed}
		}
	}
	return out, nil
}

// listKind lists a kind and adds the Secrets and ConfigMaps that its objects name to referenced.
func (i *Installation) listKind(ctx context.Context, d object.Descriptor, referenced map[object.Key]bool) ([]json.RawMessage, error) {
	items, err := i.listBestVersion(ctx, d)
	if err != nil || d.Credentials == nil {
		return items, err
	}
	for _, item := range items {
		if o := d.New(); json.Unmarshal(item, o) == nil { // the analysis reports undecodable objects
			for _, k := range d.Credentials(o) {
				referenced[k] = true
			}
		}
	}
	return items, nil
}

// listBestVersion returns objects with the descriptor's apiVersion, whichever version was read.
func (i *Installation) listBestVersion(ctx context.Context, d object.Descriptor) (items []json.RawMessage, err error) {
	for _, version := range d.Versions() {
		items, err = i.list(ctx, listRequest{path: source.ListPath(d, version), timeout: callTimeout})
		if why, is := errors.AsType[*NotListedError](err); is && why.NotInstalled {
			continue
		}
		if err == nil && version != d.Resource.Version {
			err = setAPIVersion(items, d.Resource.GroupVersion().String())
		}
		break
	}
	return items, err
}

func setAPIVersion(items []json.RawMessage, apiVersion string) (err error) {
	for n, item := range items {
		var fields map[string]json.RawMessage
		if json.Unmarshal(item, &fields) != nil || fields == nil {
			return fmt.Errorf("item %d of a list from the API server is not an object", n)
		}
		fields["apiVersion"] = fmt.Appendf(nil, "%q", apiVersion)
		if items[n], err = json.Marshal(fields); err != nil {
			return err
		}
	}
	return nil
}
