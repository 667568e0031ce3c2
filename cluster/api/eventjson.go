package api

import (
	"encoding/json"

	"github.com/ringmaster/ringmaster/messages"
)

// EventJSON returns an event's message as watches show it; nil if this program cannot convert it.
func EventJSON(e *messages.EventRow) json.RawMessage { return new(kind).eventView(e).Event }
