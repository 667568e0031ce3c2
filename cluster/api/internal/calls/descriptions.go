package calls

import (
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/openapi"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/clienttypes"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// Descriptions describes the kinds of a node: their methods, messages, indexes and counts.
type Descriptions struct {
	Kinds     *dispatch.Kinds
	Reader    *directory.Reader
	Callers   auth.Callers
	Names     *httpio.Names
	Parser    Parser
	Forwarder *Forwarder
}

// Endpoints returns the paths of the descriptions.
func (d *Descriptions) Endpoints() httpio.Endpoints {
	document := sync.OnceValue(func() any { return openapi.Document(d.behaviors(), d.Callers.Policy != nil) })
	return httpio.Endpoints{
		"/v1/kinds":          httpio.Get(d.serveKinds),
		"/v1/schema":         httpio.Get(d.serveSchema),
		"/v1/counts":         httpio.Get(httpio.JSON(d.serveCounts)),
		clienttypes.Path:     httpio.Get(d.serveTypes),
		schema.KindPath:      httpio.Get(d.serveDescriptors),
		apitypes.IndexesPath: httpio.Get(httpio.JSON(d.serveIndexes)),
		"/openapi.json":      httpio.Get(func(w http.ResponseWriter, _ *http.Request) { httpio.WriteJSON(w, http.StatusOK, document()) }),
	}
}

func (d *Descriptions) behaviors() (all []*actors.Behavior) {
	for _, name := range d.Kinds.Names() {
		all = append(all, d.Kinds.Get(name).Behavior)
	}
	return all
}

func (d *Descriptions) serveTypes(w http.ResponseWriter, r *http.Request) {
	values, p := httpio.ParseQuery(r, "language", "kind")
	if p != nil {
		p.Write(w)
		return
	}
	behaviors := d.behaviors()
	if values.Has("kind") {
		behaviors = nil
		for _, name := range slices.Compact(slices.Sorted(strings.SplitSeq(values.Get("kind"), ","))) {
			if d.Kinds.Get(name) == nil {
				httpio.NotFound(d.Kinds.Unknown(name)).Write(w)
				return
			}
			behaviors = append(behaviors, d.Kinds.Get(name).Behavior)
		}
	}
	source, err := clienttypes.Generate(strings.ToLower(values.Get("language")), behaviors)
	if err != nil {
		httpio.Invalid("%v", err).Write(w)
		return
	}
	httpio.WriteBody(w, http.StatusOK, "text/plain; charset=utf-8", source)
}

func (d *Descriptions) serveKinds(w http.ResponseWriter, _ *http.Request) {
	view := apitypes.KindsView{Node: d.Names.Self(), Kinds: []apitypes.KindView{}}
	for _, name := range d.Kinds.Names() {
		view.Kinds = append(view.Kinds, apitypes.DescribeKind(d.Kinds.Get(name).Behavior))
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

func (d *Descriptions) serveSchema(w http.ResponseWriter, r *http.Request) {
	if b := d.behaviorOf(w, r); b != nil {
		httpio.WriteJSON(w, http.StatusOK, apitypes.Schema(b))
	}
}

func (d *Descriptions) serveDescriptors(w http.ResponseWriter, r *http.Request) {
	b := d.behaviorOf(w, r)
	if b == nil {
		return
	}
	kind, err := schema.OfKind(b)
	if err != nil {
		httpio.Internal(err.Error()).Write(w)
		return
	}
	httpio.WriteJSON(w, http.StatusOK, kind)
}

// behaviorOf returns the behavior in the parameter kind, or nil if it has answered the request.
// Another node answers for a kind that only it serves.
func (d *Descriptions) behaviorOf(w http.ResponseWriter, r *http.Request) *actors.Behavior {
	values, p := httpio.ParseQuery(r, "kind")
	if p != nil {
		p.Write(w)
		return nil
	}
	name := values.Get("kind")
	if name == "" {
		httpio.Invalid("the parameter kind is missing; this node has %v", d.Kinds.Names()).Write(w)
		return nil
	}
	k := d.Kinds.Get(name)
	if k == nil {
		if node := d.Forwarder.nodeFor(r, name); node != "" {
			d.Forwarder.forward(w, r, name, node)
			return nil
		}
		httpio.NotFound(d.Kinds.Unknown(name)).Write(w)
		return nil
	}
	return k.Behavior
}

func (d *Descriptions) serveIndexes(r *http.Request) (any, *httpio.Problem) {
	_, timeout, values, p := d.Parser.readRequest(r, "kind")
	if p != nil {
		return nil, p
	}
	kinds := values["kind"]
	if len(kinds) == 0 {
		kinds = d.Kinds.Names()
	}
	view := apitypes.IndexesView{Indexes: []directory.Index{}}
	for _, kind := range kinds {
		if d.Kinds.Get(kind) == nil {
			return nil, httpio.NotFound(d.Kinds.Unknown(kind))
		}
		if !d.Callers.Of(r.Context()).Allows(access.View, kind, "") {
			continue
		}
		indexes, err := d.Reader.Indexes(r.Context(), kind, timeout)
		if err != nil {
			return nil, httpio.DetailedProblem(err, d.Names)
		}
		view.Indexes = append(view.Indexes, indexes...)
	}
	return view, nil
}
