package load

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

const callersUnreported = "; callers that a policy cuts off may go unreported"

// readCallers lists the webhooks, APIServices and monitors, if any pod may refuse their calls. A failure is only
// reported, because the user's RBAC role may predate this check.
func (in *Input) readCallers(ctx context.Context) {
	if in.Config.Mesh == analyze.MeshDisabled || !slices.ContainsFunc(in.Documents, in.refusesPlaintext) {
		return
	}
	if kind := loader.CRDs().Kind; in.Config.Unlisted[kind] != "" {
		in.Config.Unlisted[kind] += callersUnreported
	}
	for _, c := range loader.CallerCollections() {
		items, err := in.cluster.List(ctx, c.Path)
		why, notListed := errors.AsType[*remote.NotListedError](err)
		if err != nil && (!notListed || !why.NotInstalled) {
			in.Config.Unlisted[c.Kind] = err.Error() + callersUnreported
		}
		in.addCallers(c.Kind, items)
	}
}

// refusesPlaintext reports whether a document makes pods strict, now or after an audit.
func (in *Input) refusesPlaintext(d analyze.Document) bool {
	if d.Key.Kind != object.Namespace || d.Object == nil {
		return d.Key.Kind == object.AccessPolicy
	}
	restricts := func(d mesh.DefaultAccess) bool { return d != "" && d != mesh.DefaultAllow }
	labels := d.Object.GetLabels()
	return mesh.IsStrict(labels) || restricts(mesh.DefaultAccessOf(labels)) || restricts(in.Config.DefaultAccess)
}

func (in *Input) addCallers(kind object.Kind, items []json.RawMessage) {
	for _, item := range items {
		callers, err := loader.Callers(kind, item)
		if err != nil {
			in.warn("cannot check whether a policy cuts off a caller", err)
		}
		in.Config.Callers = append(in.Config.Callers, callers...)
	}
}
