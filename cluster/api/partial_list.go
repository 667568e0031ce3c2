package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// listReader returns the reader for a list. With partial=true it skips lost partitions, and
// lacks names them.
func (s *Server) listReader(r *http.Request) (reader *directory.Reader, lacks string, p *Problem) {
	query, partial := r.URL.Query(), false
	if text := query.Get("partial"); text != "" {
		var err error
		if partial, err = strconv.ParseBool(text); err != nil {
			return nil, "", invalid("partial=%.20q is neither true nor false", text)
		}
	}
	lost := ring.Lost(s.engine.Table())
	switch {
	case partial && query.Has("where"):
		return nil, "", invalid("a filter needs all partitions; use either where or partial")
	case len(lost) > 0 && !partial:
		return nil, "", s.problemOf(&actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: fmt.Sprintf(
			"no replica is left of %s; list the other actors with --partial (partial=true) and no filter, or see 'ringmaster recover plan'", ring.Ranges(lost))}, nil)
	case len(lost) > 0:
		lacks = ring.Ranges(lost)
	}
	return s.readerWithout(lost), lacks, nil
}

// readerWithout returns a reader to which some partitions appear empty.
func (s *Server) readerWithout(partitions []uint64) *directory.Reader {
	return &directory.Reader{Partitions: s.directory.Partitions, Ask: func(ctx context.Context, c *messages.Call) *messages.Reply {
		if slices.Contains(partitions, c.GetPartition()) {
			return &messages.Reply{Code: messages.Code_CODE_OK}
		}
		return s.directory.Ask(ctx, c)
	}}
}
