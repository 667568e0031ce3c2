package api

import (
	"context"
	"net/http"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// IndexesPath lists the indexes of all kinds, or of the one in the parameter kind.
const IndexesPath = "/v1/indexes"

// IndexesView is the response of GET /v1/indexes.
type IndexesView struct {
	Indexes []directory.Index `json:"indexes"`
}

func (s *Server) serveIndexes(w http.ResponseWriter, r *http.Request) {
	_, timeout, values, p := s.parseReadRequest(r, "kind")
	if p != nil {
		p.write(w)
		return
	}
	kinds := values["kind"]
	if len(kinds) == 0 {
		kinds = s.methods.names
	}
	view := IndexesView{Indexes: []directory.Index{}}
	for _, kind := range kinds {
		if s.methods.kinds[kind] == nil {
			notFound(s.unknownKind(kind)).write(w)
			return
		}
		if !s.callerOf(r.Context()).Allows(access.View, kind, "") {
			continue
		}
		indexes, err := s.directory.Indexes(r.Context(), kind, timeout)
		if err != nil {
			s.writeError(w, err)
			return
		}
		view.Indexes = append(view.Indexes, indexes...)
	}
	writeJSON(w, http.StatusOK, view)
}

// rpcFind serves ringmaster.ActorService.Find.
func (s *Server) rpcFind(ctx context.Context, req *connect.Request[messages.FindRequest]) (*connect.Response[messages.FindResponse], error) {
	in := req.Msg
	if _, err := s.rpcKind(ctx, access.ReadState, in.GetKind(), ""); err != nil {
		return nil, err
	}
	limit, err := rpcPageSize(in.GetLimit())
	if err != nil {
		return nil, err
	}
	q := actors.ListQuery{
		Kind: in.GetKind(), Where: in.GetWhere(), After: in.GetAfter(), Limit: int(limit), MaxLag: time.Duration(in.GetMaxLagMs()) * time.Millisecond,
	}
	list, err := s.directory.Find(ctx, q, in.GetCount(), s.rpcTimeout(ctx))
	if err != nil {
		return nil, rpcError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.FindResponse{
		Actors: list.Actors, Next: list.Next, Count: list.Count, Index: list.Index, MaxAgeMs: uint32(list.MaxAge.Milliseconds()),
	}), nil
}
