package workflows

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// reportReader follows the reports of a run with one live query for each page. It holds no queue: the run keeps
// what a slow client has not read.
type reportReader struct {
	sub      *calls.Subscriber
	kind, id string
	// after is the number of the last report of a page, until the subscriber has moved past it.
	after uint64
}

// page decodes a value of the subscriber.
func (rr *reportReader) page(v *hub.Value) (*runpb.ProgressPage, error) {
	page := &runpb.ProgressPage{}
	err := decode(v.Reply, page)
	if reports := page.GetReports(); len(reports) > 0 {
		rr.after = reports[len(reports)-1].GetNumber()
	}
	return page, err
}

// advance moves the subscriber past the last page, once the client has taken that page.
func (rr *reportReader) advance() error {
	if rr.after == 0 {
		return nil
	}
	payload, _ := proto.Marshal(&runpb.ProgressRequest{After: rr.after}) // a number always encodes
	rr.after = 0
	if err := rr.sub.Move(&messages.Call{Kind: rr.kind, Key: rr.id, Method: progressName, Query: true, Payload: payload}); err != nil {
		return err
	}
	return nil
}

// serveProgress answers GET /v1/workflows/{kind}/{id}/progress.
func (h *HTTP) serveProgress(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	start, p := parseProgress(r)
	if p != nil {
		return p
	}
	q.call.Payload, _ = proto.Marshal(start) // numbers always encode
	h.Events(w, r, q.method, q.call, func(sub *calls.Subscriber, first *hub.Value) (streams.Source, error) {
		events := &reportEvents{reportReader: reportReader{sub: sub, kind: q.call.GetKind(), id: q.call.GetKey()}, names: h.Names}
		var err error
		events.unsent, err = events.page(first)
		return events, err
	})
	return nil
}

// parseProgress returns where a stream begins. An EventSource reconnects with its first URL, so its header wins.
func parseProgress(r *http.Request) (*runpb.ProgressRequest, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "after", "last")
	if p != nil {
		return nil, p
	}
	if id := r.Header.Get(apitypes.HeaderLastEventID); id != "" {
		values.Set("after", id)
		values.Del("last")
	}
	after, err := strconv.ParseUint(cmp.Or(values.Get("after"), "0"), 10, 64)
	if err != nil {
		return nil, httpio.Invalid("after or %s is %.24q, which is not the number of a report",
			apitypes.HeaderLastEventID, values.Get("after"))
	}
	last, err := strconv.ParseUint(cmp.Or(values.Get("last"), "0"), 10, 32)
	if err != nil {
		return nil, httpio.Invalid("last=%.20q is not a number of reports", values.Get("last"))
	}
	return &runpb.ProgressRequest{After: after, Last: uint32(last)}, nil
}

// reportEvents turns the reports of a run into server-sent events.
type reportEvents struct {
	reportReader
	names  *httpio.Names
	unsent *runpb.ProgressPage
}

// Take implements [streams.Source].
func (e *reportEvents) Take(wake func()) (events []byte, last bool) {
	page, err := e.next(wake)
	for _, report := range page.GetReports() {
		var text []byte
		text, err = jsonOf(report)
		if err != nil {
			break
		}
		events = fmt.Appendf(events, "id: %d\ndata: %s\n\n", report.GetNumber(), text)
	}
	switch {
	case err != nil:
		return append(events, calls.ProblemEvent(apitypes.EventProblem, err, e.names)...), true
	case page.GetEnded():
		return append(events, "event: "+apitypes.EventDone+"\ndata: {}\n\n"...), true
	}
	return events, false
}

// next returns a page with reports or the run's end. Without one, it returns nil, and wake is called later.
func (e *reportEvents) next(wake func()) (*runpb.ProgressPage, error) {
	page := e.unsent
	e.unsent = nil
	for len(page.GetReports()) == 0 && !page.GetEnded() {
		if err := e.advance(); err != nil {
			return nil, err
		}
		v, failure := e.sub.Take(wake)
		if failure != nil {
			return nil, failure
		}
		if v == nil {
			return nil, nil
		}
		var err error
		page, err = e.page(v)
		if err != nil {
			return nil, err
		}
	}
	return page, nil
}

// Close implements [streams.Source].
func (e *reportEvents) Close() { e.sub.Close() }

func (s *Service) progress(
	ctx context.Context, req *connect.Request[runpb.FollowProgressRequest], stream *connect.ServerStream[runpb.Report],
) error {
	in := req.Msg
	q, err := s.request(ctx, rpc{run: in, method: progressName, message: &runpb.ProgressRequest{After: in.GetAfter(), Last: in.GetLast()}})
	if err != nil {
		return err
	}
	sub, failure := s.Runs.Subscribers.Open(ctx, q.method, q.call)
	if failure != nil {
		return rpcError(failure)
	}
	defer sub.Close()
	reader := &reportReader{sub: sub, kind: in.GetKind(), id: in.GetId()}
	v, failure := sub.First(ctx, s.Parser.Timeouts.Default)
	for ; v != nil; v, failure = sub.Next(ctx) {
		page, err := reader.page(v)
		if err != nil {
			return rpcError(err)
		}
		if err := sendReports(stream, page.GetReports()); err != nil || page.GetEnded() {
			return err
		}
		if err := reader.advance(); err != nil {
			return rpcError(err)
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return rpcError(failure)
}

// sendReports sends a page. Without reports, it sends the headers, so that the client knows that the stream is open.
func sendReports(stream *connect.ServerStream[runpb.Report], reports []*runpb.Report) error {
	if len(reports) == 0 {
		return stream.Send(nil)
	}
	for _, report := range reports {
		wrapUnreadable(report.ProtoReflect())
		if err := stream.Send(report); err != nil {
			return err
		}
	}
	return nil
}
