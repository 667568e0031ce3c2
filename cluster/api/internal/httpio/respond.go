package httpio

import (
	"net/http"
	"strconv"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// This file writes the responses of the API: JSON bodies, and errors in the formats of HTTP,
// Connect and gRPC. Every error carries an ID of the error catalog.

// WriteJSON sends a value as one line of JSON.
func WriteJSON(w http.ResponseWriter, status int, value any) {
	body, err := apitypes.JSONText(value)
	if err != nil {
		status = http.StatusInternalServerError
		body = []byte(`{"code":"internal","message":"the response has no JSON form; this is a bug in Ringmaster","explain":"` +
			apitypes.ErrorIDInternal + `"}`)
	}
	WriteBody(w, status, "application/json", append(body, '\n'))
}

// JSON returns a handler that sends the result of serve: the problem if there is one, or else the value with status 200.
func JSON[T any](serve func(*http.Request) (T, *Problem)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		value, p := serve(r)
		if p != nil {
			p.Write(w)
			return
		}
		WriteJSON(w, http.StatusOK, value)
	}
}

// WriteBody sends a complete response that browsers neither cache nor reinterpret.
func WriteBody(w http.ResponseWriter, status int, contentType string, body []byte) {
	h := w.Header()
	values := []string{contentType, strconv.Itoa(len(body)), "no-store", "nosniff"}
	for i, name := range [...]string{"Content-Type", "Content-Length", "Cache-Control", "X-Content-Type-Options"} {
		h[name] = values[i : i+1 : i+1] // Set would allocate for each header
	}
	w.WriteHeader(status)
	// It fails only if the client is gone.
	_, _ = w.Write(body)
}
