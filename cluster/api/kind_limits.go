package api

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// This file applies a client's kinds to the routes that concern actors of any kind, such as the list of tasks.

// spansKinds reports whether a request is about the whole cluster.
func spansKinds(rule access.Rule, on httpio.Target) bool {
	return on.Kind == "" && rule.Needs&(access.View|access.Operate) != 0
}

// lacksKind returns what a client with kinds lacks for such a request, or "". Even the number of matches would tell it
// whether a key exists.
func lacksKind(r *http.Request, i *access.Identity, rule access.Rule) string {
	query := r.URL.Query()
	for _, kind := range query["kind"] {
		if !i.Allows(rule.Needs, kind, "") {
			return i.Lacks(rule.Needs, kind, "")
		}
	}
	needsKind := query.Has("key")
	switch rule.Route {
	case "POST " + apitypes.FailingPath + "/retry", "POST " + apitypes.FailingPath + "/discard":
		needsKind = true
	case "GET " + apitypes.TopicsPath:
		if slices.ContainsFunc(query["name"], func(name string) bool { return strings.Contains(name, "/") }) {
			return "access to all kinds to select a topic by its key"
		}
	case "GET /v1/recover/transactions":
		return "access to all kinds"
	}
	if needsKind && query.Get("kind") == "" {
		return "access to all kinds, or a request that selects one of its own"
	}
	return ""
}

// hidingKeys returns a handler whose JSON lacks the keys that a client may not see.
func hidingKeys(next http.Handler, keys auth.KeyFilter, i *access.Identity) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		held := &heldJSON{ResponseWriter: w}
		next.ServeHTTP(held, r)
		if held.body.Len() == 0 {
			return
		}
		text, err := keys.Apply(i, held.body.Bytes())
		if err != nil {
			panic(http.ErrAbortHandler) // the status has been sent
		}
		_, _ = w.Write(text) // fails only if the client is gone
	})
}

// heldJSON keeps the body of a response if it is JSON.
type heldJSON struct {
	http.ResponseWriter
	body bytes.Buffer
}

// Unwrap is for http.ResponseController.
func (w *heldJSON) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *heldJSON) WriteHeader(status int) {
	w.Header().Del("Content-Length")
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *heldJSON) Write(text []byte) (int, error) {
	if w.Header().Get("Content-Type") == "application/json" {
		return w.body.Write(text)
	}
	return w.ResponseWriter.Write(text)
}
