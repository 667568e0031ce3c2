package calls

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// serveCall answers POST /v1/actors/{kind}/{key}/{method}.
func (a *Actors) serveCall(w http.ResponseWriter, r *http.Request, path *actorPath) {
	m, call, p := a.parseCall(r, path)
	if p != nil {
		p.Write(w)
		return
	}
	call.Payload, p = a.readPayload(w, r, m)
	if p != nil {
		p.Write(w)
		return
	}
	if waits(r) {
		a.serveWait(w, r, m, call)
		return
	}
	call.Trace = a.Dispatcher.TraceOf(r.Header)
	reply := a.Dispatcher.Call(r.Context(), m, call)
	a.Dispatcher.ReportTrace(call, w.Header())
	partition := a.Dispatcher.PartitionOf(call)
	if p := receipt(w, a.Names, reply, partition, call.GetMaxLagMs() > 0); p != nil {
		p.Write(w)
		return
	}
	body, err := ReplyJSON(m, reply.GetPayload())
	if err != nil {
		httpio.PartitionProblem(err, partition, a.Names).Write(w)
		return
	}
	httpio.WriteBody(w, http.StatusOK, "application/json", body)
}

// parseCall reads path and headers. It reports unknown names first, so a client that
// guesses learns which names exist.
func (a *Actors) parseCall(r *http.Request, path *actorPath) (*dispatch.Method, *messages.Call, *httpio.Problem) {
	if path.parts != 3 {
		return nil, nil, httpio.NotFound(noCallPath(a.Kinds, path))
	}
	m, u := a.Kinds.Find(path.names[0], path.names[2])
	if u != nil {
		return nil, nil, httpio.NotFound(u)
	}
	if r.Method != http.MethodPost {
		return nil, nil, httpio.NotAllowed(r.Method, r.URL.Path+" ("+actors.Describe(m.Method)+")", http.MethodPost)
	}
	call := &messages.Call{Kind: path.names[0], Key: path.names[1], Method: path.names[2], Query: m.Query}
	if err := actors.ValidateKey(call.GetKey()); err != nil {
		return nil, nil, httpio.ProblemOf(err, a.Names)
	}
	if _, given := r.Header[apitypes.HeaderOutcome]; given { // ignoring it would run the command
		return nil, nil, httpio.Invalid("only services accept the header %s; use POST %s{kind}/{key}",
			apitypes.HeaderOutcome, httpio.OutcomePath)
	}
	return m, call, a.Parser.CallHeaders(r.Header, m, call)
}

// readPayload reads the body and turns it into a request message.
func (a *Actors) readPayload(w http.ResponseWriter, r *http.Request, m *dispatch.Method) ([]byte, *httpio.Problem) {
	body, p := httpio.ReadJSONText(w, r, a.BodyBytes)
	if p == nil && len(bytes.TrimSpace(body)) == 0 {
		p = emptyBody(r, m)
	}
	if p != nil {
		return nil, p
	}
	payload, err := m.DecodeJSON(body)
	if err != nil {
		return nil, httpio.ProblemOf(err, a.Names)
	}
	return payload, nil
}

// emptyBody returns a problem if an empty body looks like a mistake. Otherwise it stands for
// the empty message.
func emptyBody(r *http.Request, m *dispatch.Method) *httpio.Problem {
	switch {
	case m.Request.Descriptor().Fields().Len() == 0:
	case r.URL.RawQuery != "" && !waits(r):
		return httpio.Invalid("the body is empty; send the fields of the request there as JSON, not in the URL. %s",
			actors.Describe(m.Method))
	case !m.Query && r.Header.Get("Content-Type") != "":
		// A file that is empty by mistake would set all fields to zero.
		return httpio.Invalid("the body is empty; send {} for a request without fields. %s", actors.Describe(m.Method))
	}
	return nil
}

// ReplyJSON converts the reply of a successful call to a line of JSON. Its error says whether
// the call changed anything.
func ReplyJSON(m *dispatch.Method, payload []byte) ([]byte, error) {
	body, err := m.EncodeJSON(payload)
	switch {
	case err == nil:
		return append(body, '\n'), nil
	case m.Query:
		return nil, &actors.Error{Code: actors.CodeFailed, Message: err.Error()}
	}
	return nil, &actors.Error{
		Code: actors.CodeOutcomeUnknown, Committed: true, Message: "the command took effect, but its reply cannot be sent: " + err.Error(),
	}
}

// serveDelete answers DELETE /v1/actors/{kind}/{key}.
func (a *Actors) serveDelete(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		httpio.ProblemOf(err, a.Names).Write(w)
		return
	}
	call := &messages.Call{Kind: id.Kind, Key: id.Key, Delete: true}
	if _, p := httpio.ParseQuery(r); p != nil {
		p.Write(w)
		return
	}
	if p := a.Parser.requestHeaders(r.Header, call); p != nil {
		p.Write(w)
		return
	}
	call.Trace = a.Dispatcher.TraceOf(r.Header)
	reply := a.Dispatcher.Call(r.Context(), path.kind.Deletion, call)
	a.Dispatcher.ReportTrace(call, w.Header())
	if p := receipt(w, a.Names, reply, a.Dispatcher.PartitionOf(call), false); p != nil {
		p.Write(w)
		return
	}
	httpio.WriteJSON(w, http.StatusOK, apitypes.DeleteView{Kind: id.Kind, Key: id.Key, Deleted: true})
}

// receipt sets the response headers: the node that answered, and the log entry with the
// effects or the age of the state. It returns the problem of a failed call.
func receipt(
	w http.ResponseWriter, names *httpio.Names, reply *messages.Reply, partition uint64, stale bool,
) *httpio.Problem {
	ReceiptHeaders(w.Header(), names, reply, partition, stale)
	if reply.GetCode() == messages.Code_CODE_OK {
		return nil
	}
	return httpio.PartitionProblem(httpio.ErrorOf(reply), partition, names)
}

// ReceiptHeaders sets the response headers of a call; see receipt.
func ReceiptHeaders(h http.Header, names *httpio.Names, reply *messages.Reply, partition uint64, stale bool) {
	values := make([]string, 0, 5) // one allocation for the usual headers
	set := func(name, value string) {
		values = append(values, value)
		h[name] = slices.Clip(values[len(values)-1:])
	}
	set(apitypes.HeaderPartition, strconv.FormatUint(partition, 10))
	ok := reply.GetCode() == messages.Code_CODE_OK || reply.GetReplyDropped()
	if ok || reply.GetCode() == messages.Code_CODE_REJECTED {
		set(apitypes.HeaderNode, names.Of(reply.GetMasterNode()))
		set(apitypes.HeaderTerm, strconv.FormatUint(reply.GetTerm(), 10))
		set(apitypes.HeaderIndex, strconv.FormatUint(reply.GetIndex(), 10))
		if reply.GetReplayed() {
			set(apitypes.HeaderReplayed, "true")
		}
		if reply.GetVersion() > 0 {
			set(apitypes.HeaderVersion, strconv.FormatUint(reply.GetVersion(), 10))
		}
		if stale {
			set(apitypes.HeaderLag, lagText(reply.GetLagMs()))
		}
	}
}

func lagText(millis uint32) string { return strconv.FormatUint(uint64(millis), 10) + "ms" }
