package api

import (
	"encoding/json"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// FormatDuration writes a duration in its largest unit: "40s", "5m", "2h", "3d".
func FormatDuration(d time.Duration) string { return apitypes.FormatDuration(d) }

// EventJSON returns an event's message as watches show it; nil if this program cannot convert it.
func EventJSON(e *messages.EventRow) json.RawMessage { return new(dispatch.Kind).EventView(e).Event }

// JoiningOf combines the ring owner's list of joining nodes with the members that this node sees.
func JoiningOf(reported []*messages.JoiningNode, members []MemberStatus, table *messages.Table, now time.Time) []JoiningNode {
	return apitypes.JoiningOf(reported, members, table, now)
}

// DescribeJoining returns one sentence for the nodes that wait for the same reason.
func DescribeJoining(nodes []JoiningNode) []string { return apitypes.DescribeJoining(nodes) }
