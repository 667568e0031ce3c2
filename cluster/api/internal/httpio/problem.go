package httpio

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Problem is an error response. Only the embedded body appears in JSON.
type Problem struct {
	apitypes.Problem

	// Status is the HTTP status.
	Status int `json:"-"`
	// allow lists the HTTP methods of the path.
	allow string
}

// NewProblem returns a problem with an HTTP status and one of the codes of [apitypes.Problem].
func NewProblem(status int, code, message string) *Problem {
	return &Problem{Code: code, Message: message, Status: status}
}

// Write sends the problem as the response. It has no effect after the response has begun.
func (p *Problem) Write(w http.ResponseWriter) {
	p.SetErrorID()
	h := w.Header()
	if p.Committed {
		h.Set(apitypes.HeaderCommitted, "true")
	}
	if p.allow != "" {
		h.Set("Allow", p.allow)
	}
	if p.RetryAfterMillis > 0 && (p.Status == http.StatusTooManyRequests || p.Status == http.StatusServiceUnavailable) {
		wait := time.Duration(p.RetryAfterMillis) * time.Millisecond
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds()))))
	}
	WriteJSON(w, p.Status, &p.Problem)
}

// SetErrorID sets the error ID that follows from the code, unless there is a more specific one.
func (p *Problem) SetErrorID() {
	p.Explain = cmp.Or(p.Explain, apitypes.ErrorID(p.Code, len(p.Missing) > 0))
}

// Invalid is the problem of a malformed request.
func Invalid(format string, args ...any) *Problem {
	return NewProblem(http.StatusBadRequest, "invalid", fmt.Sprintf(format, args...))
}

// NotFound is the problem of a name that does not exist.
func NotFound(u *UnknownName) *Problem {
	p := NewProblem(http.StatusNotFound, "not_found", u.Message)
	p.DidYouMean, p.Known = u.Near, u.Known
	return p
}

// NotAllowed is the problem of an HTTP method that a path does not accept.
func NotAllowed(method, path, allow string) *Problem {
	p := NewProblem(http.StatusMethodNotAllowed, apitypes.CodeMethodNotAllowed,
		fmt.Sprintf("%.200s does not take %.20q; use %s", path, method, allow))
	p.allow = allow
	return p
}

// Forbidden is the problem of a request that its client may not send.
func Forbidden(r *http.Request, why string) *Problem {
	return NewProblem(http.StatusForbidden, apitypes.CodeForbidden, fmt.Sprintf("%.20s %.200s: %s", r.Method, r.URL.Path, why))
}

// IsForbidden reports whether a problem, which may be nil, is the lack of a permission.
func (p *Problem) IsForbidden() bool { return p != nil && p.Status == http.StatusForbidden }

// Conflict is the problem of a request that does not fit the current state.
func Conflict(message string) *Problem { return NewProblem(http.StatusConflict, "conflict", message) }

// Internal returns the problem of a request that failed through a defect of this node.
func Internal(message string) *Problem {
	return NewProblem(http.StatusInternalServerError, apitypes.CodeInternal, message)
}

// TooLarge is the problem of a request with more than limit bytes.
func TooLarge(limit int) *Problem {
	return NewProblem(http.StatusRequestEntityTooLarge, apitypes.CodeTooLarge,
		fmt.Sprintf("the request has more than %d bytes, the limit of this node (--request-size-max); keep messages small, or split them",
			limit))
}

// Unavailable is the problem of a request that did not run, and may succeed later or elsewhere.
func Unavailable(message string) *Problem {
	return NewProblem(http.StatusServiceUnavailable, "unavailable", message)
}

// ShuttingDown is the problem of a request to a node that stops.
func ShuttingDown() *Problem { return Unavailable("this node is shutting down; use another one") }

// Overloaded is the problem of a request that exceeds a limit of the node.
func Overloaded(message string) *Problem {
	p := NewProblem(http.StatusTooManyRequests, "overloaded", message)
	p.RetryAfterMillis = 1000
	return p
}

// NotReady is the problem of a node that cannot serve yet.
func NotReady(message string) *Problem {
	p := NewProblem(http.StatusServiceUnavailable, apitypes.CodeNotReady, message)
	p.RetryAfterMillis = 1000
	return p
}

// UnknownName explains that a name does not exist.
type UnknownName struct {
	Message string
	// Near is the most similar of the Known names; empty if none is similar.
	Near  string
	Known []string
}

// Unknown explains that no what has the name. owner introduces the known names, as in
// "this node has".
func Unknown(what, name, owner string, known []string) *UnknownName {
	u := &UnknownName{Near: actors.Nearest(name, known), Known: known}
	list := strings.Join(known, ", ")
	if list == "" {
		list = "none"
	}
	u.Message = fmt.Sprintf("there is no %s %.80q; %s %s", what, name, owner, list)
	if u.Near != "" {
		u.Message += fmt.Sprintf(". Did you mean %q?", u.Near)
	}
	return u
}
