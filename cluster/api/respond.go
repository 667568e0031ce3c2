package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// routeBodyMax limits the bodies that ReadJSON reads.
const routeBodyMax = 1 << 20

// RouteError is an error response of a handler in Config.Routes.
type RouteError struct {
	Status int
	// Code takes the same values as Problem.Code.
	Code    string
	Message string
}

func (e *RouteError) Error() string { return e.Message }

// Respond sends a value as JSON, or an error as a Problem. Errors that are neither a
// *RouteError nor an *actors.Error are internal.
func Respond(w http.ResponseWriter, value any, err error) {
	if err == nil {
		httpio.WriteJSON(w, http.StatusOK, value)
		return
	}
	p := httpio.Internal(err.Error())
	if e, ok := errors.AsType[*RouteError](err); ok {
		p.Code, p.Status = e.Code, e.Status
	} else if e, ok := errors.AsType[*actors.Error](err); ok {
		p.Code = actors.CodeName(e.Code)
		p.Status = httpio.StatusOf(e.Code)
	}
	p.Write(w)
}

// ReadJSON reads the body of a request for a handler in Config.Routes.
func ReadJSON(w http.ResponseWriter, r *http.Request, into any) error {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, routeBodyMax))
	if errors.Is(err, httpio.ErrBodyEvicted) {
		return &actors.Error{Code: actors.CodeOverloaded, Message: err.Error()}
	}
	if err != nil {
		return &RouteError{http.StatusBadRequest, "invalid", fmt.Sprintf("the body did not arrive: %v", err)}
	}
	return ParseJSON(body, into)
}

// ParseJSON reads a body that has arrived; see ReadJSON.
func ParseJSON(body []byte, into any) error {
	text, p := httpio.DecodeJSONText(body)
	if p != nil {
		return &RouteError{p.Status, p.Code, p.Message}
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		// The error has names and types, but no value that could be secret.
		return &RouteError{http.StatusBadRequest, "invalid", fmt.Sprintf("the body is not the expected JSON: %v", err)}
	}
	return nil
}

// configEndpoints returns the endpoints of Config.Routes.
func configEndpoints(routes map[string]http.Handler) httpio.Endpoints {
	handlers := map[string]map[string]http.Handler{}
	for route, h := range routes {
		method, path, _ := strings.Cut(route, " ")
		if handlers[path] == nil {
			handlers[path] = map[string]http.Handler{}
		}
		handlers[path][method] = h
	}
	endpoints := httpio.Endpoints{}
	for path, byMethod := range handlers {
		endpoints[path] = httpio.Endpoint{
			Methods: slices.Sorted(maps.Keys(byMethod)),
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { byMethod[r.Method].ServeHTTP(w, r) }),
		}
	}
	return endpoints
}
