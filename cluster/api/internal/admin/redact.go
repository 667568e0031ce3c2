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
func redactUpdate(c *auth.Caller, keys auth.KeyFilter, update []byte) ([]byte, error) {
	const dataField = "\ndata: "
	head, data, found := bytes.Cut(update, []byte(dataField))
	if !found || c.Allows(access.ReadState, "", "") {
		return update, nil
	}
	data, err := redactFailing(c, bytes.TrimSpace(data))
	if err == nil && auth.LimitedToKinds(c.Identity) {
		data, err = keys.Apply(c.Identity, data)
	}
	return slices.Concat(head, []byte(dataField), data, []byte("\n\n")), err
}

func redactFailing(c *auth.Caller, data []byte) ([]byte, error) {
	if !bytes.Contains(data, []byte(`"failing":`)) {
		return data, nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil || fields["failing"] == nil {
		return data, err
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
	return json.Marshal(fields)
}

// hideTopicKeys hides the keys in a list of topics from a client with kinds: they are often those of actors.
func hideTopicKeys(c *auth.Caller, topics []apitypes.TopicView) {
	for i := range topics {
		if name, _, found := strings.Cut(topics[i].Name, "/"); found && auth.LimitedToKinds(c.Identity) {
			topics[i].Name = name + "/" + auth.HiddenKey
		}
	}
}
