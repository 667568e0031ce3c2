package admin

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
)

// hiddenText replaces a text that the client may not read.
const hiddenText = "(hidden: needs read_state)"

// handlerText returns a text that a handler of a kind produced, such as an error or the value of
// a panic, for a client. Such a text may contain state, so only clients that may
// read the kind's states get it.
func handlerText(c *auth.Caller, kind, text string) string {
	if text == "" || c.Allows(access.ReadState, kind, "") {
		return text
	}
	return hiddenText
}

// failureReason returns FailingActor.Reason for a client.
func failureReason(c *auth.Caller, actor, reason string) string {
	separator := errtext.Panicked.Between(" ", ": ")
	method, text, found := separator.Cut(reason)
	if !found {
		return reason
	}
	kind, _, _ := strings.Cut(actor, "/")
	return method + separator.String() + handlerText(c, kind, text)
}

// redactStatus removes from a status what a client may not read.
func redactStatus(c *auth.Caller, status *apitypes.Status) {
	if status == nil {
		return
	}
	status.Partitions = slices.Clone(status.Partitions)
	for i := range status.Partitions {
		failing := slices.Clone(status.Partitions[i].Troubled)
		for j := range failing {
			failing[j].Reason = failureReason(c, failing[j].Actor, failing[j].Reason)
		}
		status.Partitions[i].Troubled = failing
	}
}

// redactUpdate does the same for a message of the dashboard's stream, which all clients share.
func redactUpdate(c *auth.Caller, update []byte) ([]byte, error) {
	const dataField = "\ndata: "
	head, data, _ := bytes.Cut(update, []byte(dataField))
	if c.Allows(access.ReadState, "", "") || !bytes.Contains(data, []byte(`"failing":`)) {
		return update, nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil || fields["failing"] == nil {
		return update, err
	}
	var failing []map[string]any
	err := json.Unmarshal(fields["failing"], &failing)
	if err != nil {
		return nil, err
	}
	for _, f := range failing {
		actor, _ := f["actor"].(string)
		reason, _ := f["reason"].(string)
		f["reason"] = failureReason(c, actor, reason)
	}
	fields["failing"], err = json.Marshal(failing)
	if err != nil {
		return nil, err
	}
	data, err = json.Marshal(fields)
	return slices.Concat(head, []byte(dataField), data, []byte("\n\n")), err
}
