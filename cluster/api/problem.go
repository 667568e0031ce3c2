package api

import (
	"cmp"
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Problem is the body of every error response. Code is one of a fixed set: those of
// [messages.Code] in lower case without their prefix ("rejected",
// "unavailable", "outcome_unknown", ...), and besides them "method_not_allowed",
// "too_large", "not_ready" and "internal".
type Problem struct {
	Code string `json:"code"`
	// Message describes the failure, its subject and the next step.
	Message string `json:"message"`
	// Explain is an error ID: 'ringmaster explain ID' has the details.
	Explain string `json:"explain"`
	// Rejection is set with the code "rejected".
	Rejection *RejectionProblem `json:"rejection,omitempty"`
	// Committed means, with the code "outcome_unknown", that the command took effect and only
	// its reply is missing.
	Committed bool `json:"committed,omitempty"`
	// DidYouMean is the most similar of the names in Known, which exist.
	DidYouMean string   `json:"did_you_mean,omitempty"`
	Known      []string `json:"known,omitempty"`
	// Partition is the partition of the call.
	Partition *uint64 `json:"partition,omitempty"`
	// Master is the name of the node believed to be its master.
	Master string `json:"master,omitempty"`
	// Missing are the unreachable nodes.
	Missing []string `json:"missing,omitempty"`
	// RetryAfterMillis is how long to wait before another attempt.
	RetryAfterMillis int64 `json:"retry_after_ms,omitempty"`

	status int
	allow  string
	// errorID replaces the error ID that follows from the code.
	errorID string
}

// RejectionProblem is the rejection of a command by its behavior.
type RejectionProblem struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

// Codes of Problem besides those of calls.
const (
	CodeMethodNotAllowed = "method_not_allowed"
	CodeTooLarge         = "too_large"
	CodeNotReady         = "not_ready"
	CodeInternal         = "internal"
	CodeForbidden        = "forbidden"
	CodeUnauthenticated  = "unauthenticated"
)

// statusOf returns the HTTP status for a call's code.
func statusOf(code messages.Code) int {
	switch code {
	case messages.Code_CODE_OK:
		return http.StatusOK
	case messages.Code_CODE_REJECTED:
		return http.StatusUnprocessableEntity
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER:
		return http.StatusServiceUnavailable
	case messages.Code_CODE_OVERLOADED:
		return http.StatusTooManyRequests
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		return http.StatusGatewayTimeout
	case messages.Code_CODE_INVALID:
		return http.StatusBadRequest
	case messages.Code_CODE_NOT_FOUND:
		return http.StatusNotFound
	case messages.Code_CODE_CONFLICT, messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_FENCED:
		return http.StatusConflict
	case messages.Code_CODE_FORBIDDEN:
		return http.StatusForbidden
	case messages.Code_CODE_UNAUTHENTICATED:
		return http.StatusUnauthorized
	case messages.Code_CODE_FAILED, messages.Code_CODE_UNSPECIFIED:
	}
	return http.StatusInternalServerError
}

// problemOf converts the error of a call.
func (s *Server) problemOf(e *actors.Error, partition *uint64) *Problem {
	p := &Problem{
		Code:             actors.CodeName(e.Code),
		Message:          e.Message,
		Partition:        partition,
		Missing:          e.Missing,
		RetryAfterMillis: e.RetryAfter.Milliseconds(),
		status:           statusOf(e.Code),
	}
	if e.Committed {
		p.Committed, p.errorID = true, ErrorIDReplyMissing
	}
	if errors.Is(e, actors.ErrDiskFull) {
		p.errorID = ErrorIDDiskNearlyFull
	}
	if e.Master != "" {
		p.Master = s.nodeName(e.Master)
	}
	if e.Code == messages.Code_CODE_UNSPECIFIED {
		p.Code = CodeInternal
	}
	if r := actors.RejectionOf(e); r != nil {
		p.Rejection = &RejectionProblem{Code: r.GetCode(), Message: r.GetMessage()}
		if p.Message == "" {
			p.Message = r.GetMessage()
		}
	}
	return p
}

// write sends the problem as the response. It has no effect after the response has begun.
func (p *Problem) write(w http.ResponseWriter) {
	p.Explain = cmp.Or(p.errorID, ErrorID(p.Code, len(p.Missing) > 0))
	h := w.Header()
	if p.Committed {
		h.Set(HeaderCommitted, "true")
	}
	if p.allow != "" {
		h.Set("Allow", p.allow)
	}
	if p.RetryAfterMillis > 0 && (p.status == http.StatusTooManyRequests || p.status == http.StatusServiceUnavailable) {
		wait := time.Duration(p.RetryAfterMillis) * time.Millisecond
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds()))))
	}
	writeJSON(w, p.status, p)
}

// writeJSON sends a value as one line of JSON.
func writeJSON(w http.ResponseWriter, status int, value any) {
	body, err := JSONText(value)
	if err != nil {
		status = http.StatusInternalServerError
		body = []byte(`{"code":"internal","message":"the answer has no JSON form; this is a bug of ringmaster","explain":"` + ErrorIDInternal + `"}`)
	}
	writeBody(w, status, "application/json", append(body, '\n'))
}

func writeBody(w http.ResponseWriter, status int, contentType string, body []byte) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	// It fails only if the client is gone.
	_, _ = w.Write(body)
}
