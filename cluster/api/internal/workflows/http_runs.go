package workflows

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// serveStart answers POST /v1/workflows/{kind}/{id}.
func (h *HTTP) serveStart(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	if _, p := parseWait(r, q); p != nil {
		return p
	}
	if p := h.readPayload(w, r, q); p != nil {
		return p
	}
	return h.answerOutcome(w, r, q)
}

// serveStatus answers GET /v1/workflows/{kind}/{id}.
func (h *HTTP) serveStatus(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	switch waits, p := parseWait(r, q); {
	case p != nil:
		return p
	case waits:
		return h.answerOutcome(w, r, q)
	}
	return h.answer(w, r, q, &runpb.Info{})
}

// serveCommand answers a signal, a cancellation or a retry.
func (h *HTTP) serveCommand(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	if _, p := httpio.ParseQuery(r); p != nil {
		return p
	}
	if p := h.readPayload(w, r, q); p != nil {
		return p
	}
	return h.answer(w, r, q, &runpb.Info{})
}

// serveTimeline answers GET /v1/workflows/{kind}/{id}/timeline.
func (h *HTTP) serveTimeline(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	values, p := httpio.ParseQuery(r, "offset", "before", "limit", "input")
	if p != nil {
		return p
	}
	var numbers [3]uint32
	for i, name := range [...]string{"offset", "before", "limit"} {
		n, err := strconv.ParseUint(cmp.Or(values.Get(name), "0"), 10, 32)
		if err != nil {
			return httpio.Invalid("%s=%.20q is not a number of steps; use the nextOffset or offset of the previous page",
				name, values.Get(name))
		}
		numbers[i] = uint32(n)
	}
	input, p := httpio.BoolParameter(values, "input", true)
	if p != nil {
		return p
	}
	page := &runpb.TimelineRequest{Offset: numbers[0], Before: numbers[1], Limit: numbers[2], OmitInput: !input}
	q.call.Payload, _ = proto.Marshal(page) // numbers always encode
	return h.answer(w, r, q, &runpb.Timeline{})
}

// serveLive answers GET /v1/workflows/{kind}/{id}/live.
func (h *HTTP) serveLive(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	if _, p := httpio.ParseQuery(r); p != nil {
		return p
	}
	ended, err := index.NewFilter(q.method.Reply.Descriptor(), "ended = true")
	if err != nil {
		return httpio.ProblemOf(err, h.Names)
	}
	h.Live(w, r, q.method, q.call, ended)
	return nil
}

// parseWait reads the parameter wait, and reports whether it is present.
func parseWait(r *http.Request, q *request) (given bool, p *httpio.Problem) {
	values, p := httpio.ParseQuery(r, httpio.WaitName)
	if p != nil || !values.Has(httpio.WaitName) {
		return false, p
	}
	var err error
	q.wait, err = apitypes.ParseDuration(values.Get(httpio.WaitName))
	if err != nil {
		return true, httpio.Invalid("%s=%.20q: %v", httpio.WaitName, values.Get(httpio.WaitName), err)
	}
	return true, nil
}

// readPayload reads the body of a command. Only Cancel and Retry may omit the body: a run
// cannot take back an input or a signal that was empty by mistake.
func (h *HTTP) readPayload(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	if _, given := r.Header[apitypes.HeaderOutcome]; given { // ignoring it would run the command
		return httpio.Invalid("only the services of behaviors accept the header %s; use POST %s{kind}/{id}",
			apitypes.HeaderOutcome, httpio.OutcomePath)
	}
	body, p := httpio.ReadJSONText(w, r, h.BodyBytes)
	if p != nil {
		return p
	}
	m := q.method
	if len(bytes.TrimSpace(body)) == 0 && m.Name != cancelName && m.Name != retryName && m.Request.Descriptor().Fields().Len() > 0 {
		return httpio.Invalid("the body is empty; send the message there as JSON, or {} for one without fields. %s",
			actors.Describe(m.Method))
	}
	var err error
	q.call.Payload, err = m.DecodeJSON(body)
	if err != nil {
		return httpio.ProblemOf(err, h.Names)
	}
	return nil
}

// answer sends the reply of a request.
func (h *HTTP) answer(w http.ResponseWriter, r *http.Request, q *request, reply proto.Message) *httpio.Problem {
	body, p := h.call(w, r, q, reply)
	if p == nil {
		httpio.WriteBody(w, http.StatusOK, "application/json", append(body, '\n'))
	}
	return p
}

// answerOutcome sends a run's status with an HTTP status for its outcome, so that a client that
// checks only for errors does not take a failed run for a success.
func (h *HTTP) answerOutcome(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	info := &runpb.Info{}
	body, p := h.call(w, r, q, info)
	switch {
	case p != nil:
	case !info.GetEnded():
		httpio.WriteBody(w, http.StatusAccepted, "application/json", append(body, '\n'))
	case info.GetStatus() == "completed":
		httpio.WriteBody(w, http.StatusOK, "application/json", append(body, '\n'))
	default:
		p = httpio.NewProblem(http.StatusUnprocessableEntity, apitypes.CodeRunFailed, failureText(q.workflow.kind, info))
		p.Run = body
	}
	return p
}

// endVerbs gives a verb phrase for each status that is not a verb itself.
var endVerbs = map[string]string{"canceled": "was canceled", "timed_out": "timed out"}

func failureText(kind string, info *runpb.Info) string {
	verb := cmp.Or(endVerbs[info.GetStatus()], info.GetStatus())
	text := fmt.Sprintf("the run %s/%s %s", kind, info.GetId(), verb)
	failure := info.GetFailure()
	// A wrapped error names its step itself.
	step := errtext.Step.Between("", " "+strconv.Quote(failure.GetStep()))
	if failure.GetStep() != "" && !step.In(failure.GetMessage()) {
		text += " at " + step.String()
	}
	if failure.GetMessage() != "" {
		text += ": " + failure.GetMessage()
	}
	return text
}

// call runs a request, and returns the JSON form of its reply.
func (h *HTTP) call(w http.ResponseWriter, r *http.Request, q *request, reply proto.Message) ([]byte, *httpio.Problem) {
	if p := h.Parser.CallHeaders(r.Header, q.method, q.call); p != nil {
		return nil, p
	}
	if err := h.Runs.do(r.Context(), q, r.Header, w.Header(), reply); err != nil {
		return nil, httpio.PartitionProblem(err, h.Runs.Dispatcher.PartitionOf(q.call), h.Names)
	}
	body, err := jsonOf(reply)
	if err != nil {
		return nil, noJSON(err)
	}
	return body, nil
}

func noJSON(err error) *httpio.Problem {
	return httpio.Internal("the request ran, but its reply has no JSON form: " + err.Error())
}

// jsonOf returns the JSON form of a message about a run. An embedded message without a JSON form, for example
// of a type that only a newer program knows, becomes a BytesValue, so that the other fields stay readable.
func jsonOf(m proto.Message) (json.RawMessage, error) {
	if text, err := apitypes.ProtoJSON(m); err == nil {
		return text, nil
	}
	wrapUnreadable(m.ProtoReflect())
	return apitypes.ProtoJSON(m)
}

func wrapUnreadable(m protoreflect.Message) {
	if packed, ok := m.Interface().(*anypb.Any); ok {
		if _, err := protojson.Marshal(packed); err != nil {
			_ = packed.MarshalFrom(wrapperspb.Bytes(packed.GetValue())) // bytes always encode
		}
		return
	}
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.Message() == nil || fd.IsMap():
		case fd.IsList():
			for i := range v.List().Len() {
				wrapUnreadable(v.List().Get(i).Message())
			}
		default:
			wrapUnreadable(v.Message())
		}
		return true
	})
}
