package calls

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// waits reports whether a call has the parameter until. A URL that does not parse counts too:
// ignoring the condition would return a reply that does not meet it.
func waits(r *http.Request) bool {
	if r.URL.RawQuery == "" { // parsing would cost every call an allocation
		return false
	}
	for parameter := range strings.FieldsFuncSeq(r.URL.RawQuery, func(c rune) bool { return c == '&' || c == ';' }) {
		escaped, _, _ := strings.Cut(parameter, "=")
		if name, _ := url.QueryUnescape(escaped); name == untilName {
			return true
		}
	}
	return false
}

// serveWait answers a query with the parameter until, once its reply meets that condition.
func (a *Actors) serveWait(w http.ResponseWriter, r *http.Request, m *dispatch.Method, call *messages.Call) {
	values, p := httpio.ParseQuery(r, untilName)
	switch {
	case !m.Query:
		p = httpio.Invalid("%s. It did not run; call it without %s, then wait for a query", NotAQuery(m), untilName)
	case call.GetMaxLagMs() > 0:
		p = httpio.Invalid("%s cannot be combined with a stale read; remove the header %s", untilName, apitypes.HeaderRead)
	}
	if p != nil {
		p.Write(w)
		return
	}
	until, p := parseUntil(m, values)
	if p != nil {
		p.Write(w)
		return
	}
	timeout, _ := httpio.Timeouts{Default: a.Parser.Timeouts.Default, Max: a.WaitTimeoutMax}.OfHeader(r.Header) // parseCall has checked it
	v, met, err := a.await(r.Context(), m, call, until, timeout)
	if err != nil {
		httpio.Error(w, err, a.Names)
		return
	}
	ReceiptHeaders(w.Header(), a.Names, v.Reply, v.Reply.GetPartition(), false)
	var body []byte
	if v.Reply.GetCode() == messages.Code_CODE_OK {
		var invalid error
		body, invalid = ValueJSON(m, v)
		if invalid != nil {
			httpio.PartitionProblem(invalid, v.Reply.GetPartition(), a.Names).Write(w)
			return
		}
	}
	if met {
		httpio.WriteBody(w, http.StatusOK, "application/json", body)
		return
	}
	p = httpio.NewProblem(http.StatusGatewayTimeout, apitypes.CodeConditionNotMet, fmt.Sprintf(
		"no reply of %s met %.200q within %v; wait again, or raise %s", m, values.Get(untilName), timeout, apitypes.HeaderRequestTimeout))
	p.LastReply = body
	if body == nil {
		p.Rejection = httpio.ProblemOf(actors.FromReply(v.Reply), a.Names).Rejection
	}
	p.Write(w)
}

// await returns the first reply that meets a condition, or the last value before the timeout.
func (a *Actors) await(
	ctx context.Context, m *dispatch.Method, call *messages.Call, until *index.Filter, timeout time.Duration,
) (last *hub.Value, met bool, err *actors.Error) {
	sub, err := a.Subscribers.Open(ctx, m, call)
	if err != nil {
		return nil, false, err
	}
	defer sub.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		v, err := sub.Next(ctx)
		switch {
		case err != nil:
			return nil, false, err
		case v == nil && last == nil:
			return nil, false, sub.Timeout()
		case v == nil:
			return last, false, nil
		case meets(v, until):
			return v, true, nil
		}
		last = v
	}
}

// meets reports whether a value is a reply that meets a condition. until may be nil.
func meets(v *hub.Value, until *index.Filter) bool {
	return until != nil && v.Reply.GetCode() == messages.Code_CODE_OK && until.Matches(v.Reply.GetPayload())
}
