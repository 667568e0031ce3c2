// Package openapi is part of the engine: it describes the methods of behaviors as an OpenAPI 3.1
// document. Methods of a service appear under its paths, workflows below /v1/workflows/, and all
// others below /v1/actors/.
package openapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

type object = map[string]any

// Document returns the document as a value for encoding/json. With authenticated, it states that
// callers need a token or a certificate.
func Document(behaviors []*actors.Behavior, authenticated bool) map[string]any {
	paths := object{}
	types := commonSchemas()
	var versions []string
	for _, b := range behaviors {
		versions = append(versions, fmt.Sprintf("%s %d", b.Kind(), b.Version()))
		methods := b.Methods()
		if runlist.IsWorkflow(b) {
			methods = addWorkflow(paths, b, types)
		} else {
			paths["/v1/actors/"+b.Kind()] = object{"get": listOperation(b, types)}
		}
		for _, m := range methods {
			if !m.Internal {
				path, op := operation(b.Service(), m, types)
				paths[path] = object{"post": op}
			}
			if m.Query && !m.Internal {
				paths["/v1/actors/"+m.Kind+"/{key}/"+m.Name+"/live"] = object{"get": liveOperation(m, types)}
			}
		}
	}
	paths["/v1/outcome/{kind}/{key}"] = object{"post": outcomeOperation()}
	paths["/v1/batch"] = object{"post": batchOperation(types)}
	paths["/v1/read-together"] = object{"post": togetherOperation()}
	paths["/v1/live"] = object{"post": liveQueriesOperation()}
	components := object{"schemas": types, "parameters": requestHeaders(), "headers": responseHeaders(), "responses": errorResponses()}
	document := object{
		"openapi": "3.1.0",
		"info": object{
			"title": "Ringmaster actors", "version": "1", "description": "Kinds and their versions: " + strings.Join(versions, ", ") + ".",
		},
		"servers":    []object{{"url": "/"}},
		"paths":      paths,
		"components": components,
	}
	if authenticated {
		components["securitySchemes"] = object{
			"token": object{"type": "http", "scheme": "bearer"}, "certificate": object{"type": "mutualTLS"},
		}
		document["security"] = []object{{"token": []string{}}, {"certificate": []string{}}}
	}
	return document
}

// operation describes a method. Its behavior's service may be nil.
func operation(s *actors.Service, m *actors.Method, types schemas) (path string, op object) {
	summary, header, receipt := "Command ", "Idempotency-Key", "Actor-Replayed"
	if m.Query {
		summary, header, receipt = "Query ", "Read", "Actor-Lag"
	}
	parameters := []object{ref("parameters", header), ref("parameters", "Request-Timeout")}
	body := object{"required": true, "content": jsonContent(types.message(m.Request.Descriptor()))}
	failure := "Problem"
	if declared := serviceMethod(s, m.Name); declared == nil {
		path = "/v1/actors/" + m.Kind + "/{key}/" + m.Name
		parameters = append(parameters, required("path", "key", "The actor's key."))
		if m.Query {
			parameters = append(parameters,
				optional("query", "until", "Waits up to Request-Timeout for a reply that meets this filter, such as `state = DONE`."))
		}
	} else {
		path, failure = declared.Path, "ServiceError"
		if declared.KeyField != nil {
			body["description"] = "The field " + declared.KeyField.JSONName() + " has the actor's key."
		} else {
			parameters = append(parameters, required("header", s.KeyHeader, "The actor's key, percent-encoded."))
		}
		if !m.Query {
			parameters = append(parameters, ref("parameters", "Outcome"))
		}
	}
	return path, object{
		"operationId": m.String(),
		"summary":     summary + m.String(),
		"tags":        []string{m.Kind},
		"parameters":  parameters,
		"requestBody": body,
		"responses": object{
			"200": object{
				"description": "The actor's reply.",
				"headers":     headerRefs("Actor-Node", "Actor-Partition", "Actor-Term", "Actor-Index", "Actor-Version", receipt),
				"content":     jsonContent(types.message(m.Reply.Descriptor())),
			},
			"default": ref("responses", failure),
		},
	}
}

// liveOperation describes the server-sent events of a query.
func liveOperation(m *actors.Method, types schemas) object {
	return object{
		"operationId": m.String() + ".live",
		"summary":     "Stream the reply of " + m.String() + ", now and whenever it changes",
		"tags":        []string{m.Kind},
		"parameters": []object{
			required("path", "key", "The actor's key."),
			{
				"in": "query", "name": "request", "description": "The request; `{}` by default.",
				"content": jsonContent(types.message(m.Request.Descriptor())),
			},
			optional("query", "until", "Ends the stream with the event `done` at a reply that meets this filter."),
			optional("header", "Last-Event-ID", "The ID of the last event. Its reply is not repeated at the start."),
		},
		"responses": object{
			"200": object{
				"description": "Server-sent events. Those without a name, and `done`, have a " + string(m.Reply.Descriptor().FullName()) +
					" as JSON. `rejected` and `problem` have an error; `problem` ends the stream.",
				"content": object{"text/event-stream": object{"schema": typed("string")}},
			},
			"default": ref("responses", "Problem"),
		},
	}
}

func serviceMethod(s *actors.Service, name string) *actors.ServiceMethod {
	if s == nil {
		return nil
	}
	if i := slices.IndexFunc(s.Methods, func(m actors.ServiceMethod) bool { return m.Name == name }); i >= 0 {
		return &s.Methods[i]
	}
	return nil
}

func outcomeOperation() object {
	return object{
		"operationId": "resolveOutcome",
		"summary":     "Return the outcome of a command, and fence it if it did not run",
		"parameters": []object{
			required("path", "kind", "The actor's kind."),
			required("path", "key", "The actor's key."),
			required("header", "Idempotency-Key", "The idempotency key of the command."),
			optional("query", "method", "The command's name, to get its reply as JSON."),
			optional("query", "age", "The time since the first attempt, such as 2h."),
			ref("parameters", "Request-Timeout"),
		},
		"responses": object{
			"200":     object{"description": "The final outcome.", "content": jsonContent(ref("schemas", outcomeSchema))},
			"default": ref("responses", "Problem"),
		},
	}
}

func ref(section, name string) object { return object{"$ref": "#/components/" + section + "/" + name} }

func jsonContent(schema object) object { return object{"application/json": object{"schema": schema}} }

func described(kind, description string) object {
	return object{"type": kind, "description": description}
}

func optional(in, name, description string) object {
	return object{"in": in, "name": name, "description": description, "schema": typed("string")}
}

func required(in, name, description string) object {
	p := optional(in, name, description)
	p["required"] = true
	return p
}

func headerRefs(names ...string) object {
	headers := object{}
	for _, name := range names {
		headers[name] = ref("headers", name)
	}
	return headers
}
