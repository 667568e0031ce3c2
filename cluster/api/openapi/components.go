package openapi

// The names of Ringmaster's own schemas have a hyphen, which no protobuf name has.
const (
	problemSchema      = "ringmaster-Problem"
	serviceErrorSchema = "ringmaster-ServiceError"
	outcomeSchema      = "ringmaster-Outcome"
)

func requestHeaders() object {
	headers := object{}
	for name, description := range map[string]string{
		"Idempotency-Key": "Runs the command at most once, however often and to whichever node it is sent.",
		"Request-Timeout": "The time limit, such as `1.5s`.",
		"Read":            "`stale; max-lag=500ms` lets any replica answer whose state is at most that old.",
		"Outcome": "`resolve` returns the outcome of the command with this Idempotency-Key instead of running it. " +
			"A command that did not run is fenced.",
	} {
		headers[name] = optional("header", name, description)
	}
	return headers
}

func responseHeaders() object {
	headers := object{}
	for name, description := range map[string]string{
		"Actor-Node":      "The node that answered.",
		"Actor-Partition": "The actor's partition.",
		"Actor-Term":      "The term of the partition's master.",
		"Actor-Index":     "The position in the partition's log.",
		"Actor-Version":   "How many turns have changed the actor.",
		"Actor-Replayed":  "`true` if the answer is from an earlier attempt.",
		"Actor-Committed": "`true` if the command took effect, and only its reply is missing.",
		"Actor-Lag":       "The maximum age of the state that a stale read shows.",
		"Actor-Code":      "Ringmaster's code, such as `rejected` or `outcome_unknown`, which states whether the call ran.",
		"Actor-Rejection": "The behavior's code for a rejection, percent-encoded.",
		"Explain":         "An error ID for `ringmaster explain`.",
	} {
		headers[name] = object{"description": description, "schema": typed("string")}
	}
	return headers
}

func errorResponses() object {
	return object{
		"Problem": object{
			"description": "An error. Its code states whether the call ran.", "content": jsonContent(ref("schemas", problemSchema)),
		},
		"ServiceError": object{
			"description": "An error in the format of the Connect protocol.",
			"headers":     headerRefs("Actor-Code", "Actor-Rejection", "Actor-Replayed", "Actor-Committed", "Explain"),
			"content":     jsonContent(ref("schemas", serviceErrorSchema)),
		},
	}
}

func commonSchemas() schemas {
	record := func(properties object, required ...string) object {
		return object{"type": "object", "properties": properties, "required": required}
	}
	text := typed("string")
	integer := typed("integer")
	rejection := record(object{"code": text, "message": text}, "code", "message")
	return schemas{
		problemSchema: record(object{
			"code": text, "message": text, "explain": text, "rejection": rejection, "did_you_mean": text, "known": arrayOf(text),
			"partition": integer, "master": text, "missing": arrayOf(text), "retry_after_ms": integer, "committed": typed("boolean"),
			"last_reply": object{}, "run": typed("object"),
		}, "code", "message", "explain"),
		serviceErrorSchema: record(object{"code": text, "message": text, "details": arrayOf(typed("object"))}, "code"),
		outcomeSchema: record(object{
			"state": object{"type": "string", "enum": []string{"committed", "rejected", "fenced", "forgotten"}},
			"reply": object{}, "payload": text, "note": text, "rejection": rejection,
		}, "state"),
	}
}
