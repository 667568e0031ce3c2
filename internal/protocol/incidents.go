package protocol

// Incident is a loss or delay that may reach no caller, so nodes count and report it. Its value labels a metric, and names an alert.
type Incident string

// The incidents.
const (
	// AskRejected means that a rejected ask has ended a timer, a task's result or a send, whose sender does not learn of it.
	AskRejected Incident = "asks_rejected"
	// WatchRefused means that an actor had too many watchers for another one.
	WatchRefused Incident = "watches_refused"
	// AskDelayed means that a turn has waited long for the memory of its asks.
	AskDelayed Incident = "asks_delayed"
)

// Incidents lists them all.
func Incidents() []Incident { return []Incident{AskRejected, WatchRefused, AskDelayed} }
