package openapi

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// addWorkflow describes a workflow below /v1/workflows/. It returns the methods that have no route there.
func addWorkflow(paths object, b *actors.Behavior, types schemas) (others []*actors.Method) {
	kind := b.Kind()
	runs := "/v1/workflows/" + b.Kind()
	info, timeline := types.runSchemas(b)
	id := required("path", "id", "The run's ID.")
	wait := optional("query", "wait", "How long to wait for the run's end, such as `30s`.")
	op := func(name, summary string, reply object, parameters ...object) object {
		return object{
			"operationId": kind + "." + name, "summary": summary, "tags": []string{kind},
			"parameters": append(parameters, ref("parameters", "Request-Timeout")),
			"responses": object{
				"200": object{"description": "Success.", "content": jsonContent(reply)}, "default": ref("responses", "Problem"),
			},
		}
	}
	command := func(m *actors.Method, summary string, needsBody bool, parameter object) object {
		o := op(m.Name, summary, info, id, parameter)
		o["requestBody"] = object{"required": needsBody, "content": jsonContent(types.message(m.Request.Descriptor()))}
		return o
	}
	withOutcomes := func(o object, success string) object {
		o["responses"] = object{
			"200": object{"description": success, "content": jsonContent(info)},
			"202": object{"description": "The run is still open.", "content": jsonContent(info)},
			"422": object{
				"description": "The code `run_failed`: the run has ended without a result. Or a rejection.",
				"content":     jsonContent(ref("schemas", problemSchema)),
			},
			"default": ref("responses", "Problem"),
		}
		return o
	}
	run := runs + "/{id}"
	key := ref("parameters", "Idempotency-Key")
	attribute := optional("query", "attribute",
		"NAME=VALUE selects the runs with this attribute; all must match. It needs the permission to read states.")
	attribute["schema"] = arrayOf(typed("string"))
	paths[runs] = object{"get": op("list", "List the runs of "+kind+", newest first",
		object{"type": "object", "properties": object{"kind": typed("string"), "runs": arrayOf(info), "next": typed("string")}},
		optional("query", "status", "Statuses, separated by commas. `open` selects the runs that have not ended."),
		optional("query", "since", "The earliest start: an age such as `1h`, or a time in RFC 3339."),
		optional("query", "before", "Selects runs that started before this age or time."),
		attribute,
		optional("query", "limit", "The most runs on the page, from 1 to 1000; 100 by default."),
		optional("query", "after", "The `next` of the previous page."))}
	for _, m := range b.Methods() {
		switch m.Name {
		case "Start":
			paths[run] = object{
				"post": withOutcomes(command(m, "Start a run of "+kind+"; a repeated start has no effect", true, wait),
					"The run has completed."),
				"get": withOutcomes(op("Status", "Show the status of a run", info, id, wait),
					"The run's status. With `wait`, the run has completed."),
			}
		case "Cancel":
			paths[run+"/cancel"] = object{"post": command(m, "Cancel a run", false, key)}
		case "Retry":
			paths[run+"/retry"] = object{"post": command(m, "Retry a parked run, a task or a compensation now", false, key)}
		case rundebug.PlanForkName:
			paths[run+"/fork"] = object{"post": command(m, "Start a new run from the steps of a run before a chosen one", true, key)}
		case rundebug.ExportName, rundebug.StartForkName: // only Ringmaster's own clients call them
		case "Timeline":
			paths[run+"/timeline"] = object{"get": op(m.Name, "List the steps of a run", timeline,
				id, optional("query", "offset", "The `nextOffset` of the previous page."),
				optional("query", "before", "Selects the newest of the first so many steps instead: the `offset` of the previous page."),
				optional("query", "limit", "The most steps on the page."), optional("query", "input", "`false` leaves out the input."))}
		case protocol.ReadProgressMethod:
			paths[run+"/progress"] = object{"get": progressOperation(m, id)}
		case "Status":
			live := liveOperation(m, types)
			live["summary"], live["parameters"] = "Stream the status of a run until its end", []object{id}
			paths[run+"/live"] = object{"get": live}
		default:
			if slices.Contains(runlist.Signals(b), m) {
				paths[run+"/signal/"+m.Name] = object{"post": command(m, "Send the signal "+m.Name+" to a run", true, key)}
			} else {
				others = append(others, m)
			}
		}
	}
	return others
}

// progressOperation describes the stream of a run's reports.
func progressOperation(m *actors.Method, id object) object {
	return object{
		"operationId": m.String(), "summary": "Stream the reports of a run's tasks until its end", "tags": []string{m.Kind},
		"parameters": []object{
			id, optional("query", "after", "The number of the last report that the client has."),
			optional("query", "last", "Begins with at most this many of the reports so far."),
			optional("header", "Last-Event-ID", "The ID of the last event. It replaces `after` and `last`."),
		},
		"responses": object{
			"200": object{
				"description": "Server-sent events. Those without a name have a ringmaster.workflow.Report as JSON, and its number as " +
					"their ID. `done` follows the run's end. `problem` has an error, and ends the stream.",
				"content": object{"text/event-stream": object{"schema": typed("string")}},
			},
			"default": ref("responses", "Problem"),
		},
	}
}
