package batch

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// digestBytesMax is more than the text of any digest. A stream keeps no longer one in memory.
const digestBytesMax = 128

// serveLive answers POST /v1/live with server-sent events.
func (s *Server) serveLive(w http.ResponseWriter, r *http.Request) {
	list, p := readCalls[apitypes.LiveCall](w, r, s.cfg.Limits)
	if p == nil && len(list) == 0 {
		p = httpio.Invalid("the request has no calls; name at least one query")
	}
	if p != nil {
		p.Write(w)
		return
	}
	group, p := s.cfg.Subscribers.OpenGroup(r, len(list), s.cfg.Names)
	if p != nil {
		p.Write(w)
		return
	}
	caller := s.cfg.Callers.Of(r.Context()).Identity
	for _, in := range list {
		c, p := s.validateJSON(caller, &apitypes.BatchCall{Kind: in.Kind, Key: in.Key, Method: in.Method, Request: in.Request})
		s.recordIfForbidden(r.Context(), c, p)
		switch {
		case p != nil:
			group.Refuse(p)
		case len(in.Digest) > digestBytesMax:
			group.Refuse(httpio.Invalid("the digest has %d bytes; send that of an earlier event, or none", len(in.Digest)))
		default:
			group.Follow(c.method, c.call, in.Digest)
		}
	}
	s.cfg.Pusher.Serve(w, r, group)
}
