// Package respond writes the responses of the API: JSON bodies, and errors in the formats of HTTP,
// Connect and gRPC. Every error carries an ID of the error catalog.
package respond

import (
	"net/http"
	"strconv"

	"github.com/ringmaster/ringmaster/cluster/api/internal/catalog"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
)

// JSON sends a value as one line of JSON.
func JSON(w http.ResponseWriter, status int, value any) {
	body, err := views.JSONText(value)
	if err != nil {
		status = http.StatusInternalServerError
		body = []byte(`{"code":"internal","message":"the response has no JSON form; this is a bug in Ringmaster","explain":"` + catalog.ErrorIDInternal + `"}`)
	}
	Body(w, status, "application/json", append(body, '\n'))
}

// Body sends a complete response that browsers neither cache nor reinterpret.
func Body(w http.ResponseWriter, status int, contentType string, body []byte) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	// It fails only if the client is gone.
	_, _ = w.Write(body)
}
