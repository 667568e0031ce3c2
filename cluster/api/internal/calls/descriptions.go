package calls

import (
	"net/http"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/parse"
	"github.com/ringmaster/ringmaster/cluster/api/internal/respond"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/cluster/api/openapi"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
)

// IndexesPath lists the indexes of all kinds, or of the one in the parameter kind.
const IndexesPath = "/v1/indexes"

// Descriptions describes the kinds of a node: their methods, messages, indexes and counts.
type Descriptions struct {
	Kinds     *dispatch.Kinds
	Reader    *directory.Reader
	Callers   auth.Callers
	Names     *respond.Names
	Parser    Parser
	Forwarder *Forwarder
}

// Endpoints returns the paths of the descriptions.
func (d *Descriptions) Endpoints() routing.Endpoints {
	document := sync.OnceValue(func() any {
		var behaviors []*actors.Behavior
		for _, name := range d.Kinds.Names() {
			behaviors = append(behaviors, d.Kinds.Get(name).Behavior)
		}
		return openapi.Document(behaviors, d.Callers.Policy != nil)
	})
	return routing.Endpoints{
		"/v1/kinds":     routing.Get(d.serveKinds),
		"/v1/schema":    routing.Get(d.serveSchema),
		"/v1/counts":    routing.Get(d.serveCounts),
		IndexesPath:     routing.Get(d.serveIndexes),
		"/openapi.json": routing.Get(func(w http.ResponseWriter, _ *http.Request) { respond.JSON(w, http.StatusOK, document()) }),
	}
}

func (d *Descriptions) serveKinds(w http.ResponseWriter, _ *http.Request) {
	view := views.KindsView{Node: d.Names.Self(), Kinds: []views.KindView{}}
	for _, name := range d.Kinds.Names() {
		view.Kinds = append(view.Kinds, views.DescribeKind(d.Kinds.Get(name).Behavior))
	}
	respond.JSON(w, http.StatusOK, view)
}

// serveSchema answers GET /v1/schema. Another node answers for a kind that only it serves.
func (d *Descriptions) serveSchema(w http.ResponseWriter, r *http.Request) {
	values, p := parse.Query(r, "kind")
	if p != nil {
		p.Write(w)
		return
	}
	name := values.Get("kind")
	if name == "" {
		respond.Invalid("the parameter kind is missing; this node has %v", d.Kinds.Names()).Write(w)
		return
	}
	k := d.Kinds.Get(name)
	if k == nil {
		if node := d.Forwarder.nodeFor(r, name); node != "" {
			d.Forwarder.forward(w, r, name, node)
			return
		}
		respond.NotFound(d.Kinds.Unknown(name)).Write(w)
		return
	}
	respond.JSON(w, http.StatusOK, views.Schema(k.Behavior))
}

func (d *Descriptions) serveIndexes(w http.ResponseWriter, r *http.Request) {
	_, timeout, values, p := d.Parser.readRequest(r, "kind")
	if p != nil {
		p.Write(w)
		return
	}
	kinds := values["kind"]
	if len(kinds) == 0 {
		kinds = d.Kinds.Names()
	}
	view := views.IndexesView{Indexes: []directory.Index{}}
	for _, kind := range kinds {
		if d.Kinds.Get(kind) == nil {
			respond.NotFound(d.Kinds.Unknown(kind)).Write(w)
			return
		}
		if !d.Callers.Of(r.Context()).Allows(access.View, kind, "") {
			continue
		}
		indexes, err := d.Reader.Indexes(r.Context(), kind, timeout)
		if err != nil {
			respond.Error(w, err, d.Names)
			return
		}
		view.Indexes = append(view.Indexes, indexes...)
	}
	respond.JSON(w, http.StatusOK, view)
}
