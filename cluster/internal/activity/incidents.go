package activity

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

// incidentAlerts describes each incident. A loss stays visible for longer than a delay.
var incidentAlerts = map[protocol.Incident]struct {
	shownFor       time.Duration
	verb, why, fix string
}{
	protocol.AskRejected: {
		10 * time.Minute, "dropped", "a query that the handler asked has rejected",
		"check Err before Get in the handler that the node's log names",
	},
	protocol.WatchRefused: {
		10 * time.Minute, "refused a watch in", "the actor had too many watchers",
		"handle the notice Refused, or use a topic; the node's log names the actor",
	},
	protocol.AskDelayed: {
		time.Minute, "delayed", "asks have filled their share of memory",
		"ask for smaller answers, or raise --memory",
	},
}

// IncidentAlerts reports the recent incidents of a node.
func IncidentAlerts(name string, node *turnwatch.Node) (alerts []apitypes.Alert) {
	for of, c := range node.Incidents {
		text := incidentAlerts[of.Incident]
		count := c.Count.Load()
		if count == 0 || time.Duration(node.Clock()-c.Last.Load()) > text.shownFor {
			continue
		}
		alerts = append(alerts, apitypes.Alert{
			Name: string(of.Incident), Fix: text.fix,
			Message: fmt.Sprintf("since its start, %s has %s %s of %s: %s",
				name, text.verb, english.Count(count, "turn"), of.Kind, text.why),
		})
	}
	slices.SortStableFunc(alerts, func(a, b apitypes.Alert) int { return strings.Compare(a.Message, b.Message) })
	return alerts
}
