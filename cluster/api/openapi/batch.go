package openapi

import "github.com/ringmaster/ringmaster/actors"

// The schemas of POST /v1/batch.
const (
	batchCallSchema   = "ringmaster-BatchCall"
	batchResultSchema = "ringmaster-BatchResult"
)

// batchOperation describes POST /v1/batch, and adds its schemas.
func batchOperation(types schemas) object {
	text := typed("string")
	integer := typed("integer")
	types[batchCallSchema] = object{
		"type": "object", "required": []string{"kind", "key"}, "additionalProperties": false,
		"properties": object{
			"id": batchID(), "kind": text, "key": text, "method": text, "request": batchRequest(),
			"delete":          described("boolean", "Deletes the actor. The call then has no method and no request."),
			"idempotency_key": described("string", "Runs the command at most once, like the header Idempotency-Key."),
			"timeout_ms":      described("integer", "The time limit; by default that of Request-Timeout."),
			"max_lag_ms":      described("integer", "Lets any replica answer a query whose state is at most that old."),
			"min_index":       described("integer", "With max_lag_ms: the log entry that the state must contain."),
			"traceparent":     text, "tracestate": text,
		},
	}
	types[batchResultSchema] = object{
		"type": "object", "required": []string{"status"},
		"properties": object{
			"id":     object{"description": "The ID of the call, if it has one."},
			"status": described("integer", "The HTTP status that the call would get alone."),
			"reply":  object{"description": "The actor's reply, with status 200. A delete has none."},
			"error":  ref("schemas", problemSchema),
			"node":   text, "partition": integer, "term": integer, "index": integer, "version": integer,
			"replayed": typed("boolean"), "lag_ms": integer, "traceparent": text,
		},
	}
	return callsOperation("runBatch", "Run many calls concurrently, each with its own result", arrayOf(ref("schemas", batchCallSchema)),
		"The results, in the order of the calls. Any of them may be an error.")
}

// togetherOperation describes POST /v1/read-together. It needs the schemas of batchOperation.
func togetherOperation() object {
	text := typed("string")
	queries := arrayOf(object{
		"type": "object", "required": []string{"kind", "key", "method"}, "additionalProperties": false,
		"properties": object{"id": batchID(), "kind": text, "key": text, "method": text, "request": batchRequest()},
	})
	queries["minItems"], queries["maxItems"] = 1, actors.TogetherQueriesMax
	return callsOperation("readTogether", "Run queries of several actors as of one moment", queries,
		"The results, in the order of the queries. Each is a reply or a rejection.")
}

// liveQueriesOperation describes POST /v1/live.
func liveQueriesOperation() object {
	text := typed("string")
	queries := arrayOf(object{
		"type": "object", "required": []string{"kind", "key", "method"}, "additionalProperties": false,
		"properties": object{
			"kind": text, "key": text, "method": text, "request": batchRequest(),
			"digest": described("string", "The digest of the reply that the client has. An equal first reply is left out."),
		},
	})
	return object{
		"operationId": "followQueries",
		"summary":     "Stream the replies of many queries, now and whenever they change",
		"requestBody": callsBody(queries),
		"responses": object{
			"200": object{
				"description": "Server-sent events. Those without a name have `call`, a position in the request, and `digest`, `reply` " +
					"or `error`. An error without a digest ends that query. `problem` has an error, and ends the stream.",
				"content": object{"text/event-stream": object{"schema": text}},
			},
			"default": ref("responses", "Problem"),
		},
	}
}

func callsBody(calls object) object {
	request := object{"type": "object", "required": []string{"calls"}, "properties": object{"calls": calls}}
	return object{"required": true, "content": jsonContent(request)}
}

func batchID() object { return object{"description": "Any value. The result repeats it."} }

func batchRequest() object {
	return object{"description": "The request of the method; its empty message by default."}
}

// callsOperation describes a request that carries several calls.
func callsOperation(id, summary string, calls object, results string) object {
	response := object{"type": "object", "required": []string{"failed", "results"}, "properties": object{
		"failed": described("integer", "The number of results with an error."), "results": arrayOf(ref("schemas", batchResultSchema)),
	}}
	return object{
		"operationId": id,
		"summary":     summary,
		"parameters":  []object{ref("parameters", "Request-Timeout")},
		"requestBody": callsBody(calls),
		"responses": object{
			"200":     object{"description": results, "content": jsonContent(response)},
			"default": ref("responses", "Problem"),
		},
	}
}
