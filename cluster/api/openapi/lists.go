package openapi

import (
	"strings"

	"github.com/ringmaster/ringmaster/actors"
)

// listOperation describes GET /v1/actors/KIND.
func listOperation(b *actors.Behavior, types schemas) object {
	parameter := func(name string, schema object, description string) object {
		p := optional("query", name, description)
		p["schema"] = schema
		return p
	}
	parameters := []object{
		optional("query", "prefix", "Only keys that start with this text. Not with where or order_by."),
		optional("query", "first", "Only this key and higher ones, in either direction. Not with where or order_by."),
		optional("query", "last", "Only this key and lower ones, in either direction. Not with where or order_by."),
		optional("query", "after", "The value of next in the previous page."),
		parameter("offset", object{"type": "integer", "minimum": 0, "default": 0}, "Skips this many actors. Not with after or count."),
		parameter("limit", object{"type": "integer", "minimum": 1, "maximum": 1000, "default": 100}, "The most actors on the page."),
		parameter("order", object{"type": "string", "enum": []string{"asc", "desc"}, "default": "asc"},
			"The direction: by key, or by the index that where and order_by select."),
		parameter("states", typed("boolean"), "Includes the stored states, up to 2 MiB a page. It needs the permission to read states."),
		parameter("count", typed("boolean"), "Returns the number of actors instead of a page."),
		parameter("total", typed("boolean"), "Adds the number of actors on all pages to the page."),
		ref("parameters", "Read"), ref("parameters", "Request-Timeout"),
	}
	var indexes []string
	for _, x := range b.Indexes() {
		indexes = append(indexes, "("+x.Name+")")
	}
	if len(indexes) > 0 {
		parameters = append(parameters, optional("query", "where",
			"A filter such as `a = 1 and b in (x, y)`, on the first fields of an index: "+
				strings.Join(indexes, ", ")+". It needs the permission to read states."),
			optional("query", "order_by", "Sorts by indexed fields, separated by commas. An index must have them first, "+
				"or after the fields that the filter compares with = or in. It needs the permission to read states."))
	}
	text := typed("string")
	integer := typed("integer")
	actor := object{"type": "object", "required": []string{"key", "version", "state_bytes", "behavior_version"}, "properties": object{
		"key": text, "version": integer, "state_bytes": integer, "behavior_version": integer, "values": arrayOf(text),
		"state":    types.message(b.State().Descriptor()),
		"payload":  described("string", "Replaces a state that has no JSON form, in base64."),
		"note":     described("string", "Why there is a payload."),
		"outdated": described("boolean", "An older version of the behavior wrote the state, and no upgrade has converted it."),
	}}
	page := object{"type": "object", "required": []string{"kind"}, "properties": object{
		"kind": text, "actors": arrayOf(actor), "prefix": text, "count": integer,
		"next":       described("string", "The parameter after of the next page; empty on the last one."),
		"total":      described("integer", "The number of actors on all pages, with total=true."),
		"index":      described("string", "The fields of the index that answered where or order_by."),
		"max_age_ms": described("integer", "How old the answer from an index can be."),
	}}
	return object{
		"operationId": b.Kind() + ".actors.list",
		"summary":     "List or count the actors of the kind " + b.Kind(),
		"tags":        []string{b.Kind()},
		"parameters":  parameters,
		"responses": object{
			"200":     object{"description": "A page with actors and next, or a count.", "content": jsonContent(page)},
			"default": ref("responses", "Problem"),
		},
	}
}
