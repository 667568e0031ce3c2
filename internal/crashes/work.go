package crashes

import (
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/messages"
)

// Work is one call of user code. Its repetitions have the same fields on all nodes.
type Work struct {
	Type      messages.WorkType
	Kind, Key string
	// Method is the handler. Name is the name of the timer or task, or the sender of a send.
	Method, Name string
	// Input distinguishes the work from other work of its actor and handler. Only its digest is kept.
	Input []byte
}

// Task returns the work of a task's function.
func Task(row *messages.Work, id string) *Work {
	return &Work{
		Type: messages.WorkType_WORK_TYPE_TASK, Kind: row.GetKind(), Key: row.GetKey(), Method: "task " + row.GetName(),
		Name: row.GetName(), Input: []byte(id),
	}
}

// id is never 0.
func (w *Work) id() uint64 {
	var d xxhash.Digest
	d.Reset()
	for _, part := range [...]string{w.Kind, w.Key, w.Method, w.Name} {
		_, _ = d.WriteString(part)
		_, _ = d.Write([]byte{0, byte(w.Type)})
	}
	_, _ = d.Write(w.Input)
	return d.Sum64() | 1
}

// handlerOf returns the work that stands for all work of a handler.
func handlerOf(kind, method string) *Work {
	return &Work{Type: messages.WorkType_WORK_TYPE_HANDLER, Kind: kind, Key: "*", Method: method}
}

// label omits the actor's key, because profiles and bug reports show labels.
func (w *Work) label(id uint64) string {
	return w.Kind + "/" + w.Method + " " + strconv.FormatUint(id, 16)
}

// parseLabel returns the ID 0 for other text.
func parseLabel(label string) (kind, method string, id uint64) {
	kind, rest, _ := strings.Cut(label, "/")
	end := strings.LastIndexByte(rest, ' ')
	id, err := strconv.ParseUint(rest[end+1:], 16, 64)
	if end < 0 || err != nil {
		return "", "", 0
	}
	return kind, rest[:end], id
}

// stored reports whether the cluster keeps and retries work of a type.
func stored(t messages.WorkType) bool {
	return t == messages.WorkType_WORK_TYPE_TIMER || t == messages.WorkType_WORK_TYPE_SEND || t == messages.WorkType_WORK_TYPE_TASK
}
