package workflow

import "time"

const (
	// StepsMax limits the steps of one round, not counting compensations that run. A run that needs
	// more uses [Workflow.Continue] or children.
	StepsMax = 1000
	// JournalBytesMax limits the journal of one round: 2 MiB. A step counts for its messages and 256
	// bytes. A run is parked if a new step would exceed the limit.
	JournalBytesMax = 2 << 20
	// MessageBytesMax limits each input, result, signal and request: 256 KiB.
	MessageBytesMax = 256 << 10
	// NameBytesMax limits the name of a step.
	NameBytesMax = 120
	// SignalsMax limits the signals that a run keeps until steps receive them.
	SignalsMax = 1000
	// DefaultRetention is the default of [Retention]: 7 days.
	DefaultRetention = 7 * 24 * time.Hour
)

const (
	// resultsBytesMax limits a journal with the results of the steps that had started below
	// JournalBytesMax. Each turn may decode the whole journal.
	resultsBytesMax = 8 * JournalBytesMax
	// effectsBytesMax leaves room for a turn that starts or cancels all steps of a full journal;
	// see steps.hasRoom.
	effectsBytesMax = 4 * JournalBytesMax
	// watchersMax limits the actors that wait for one run.
	watchersMax = 100
	// waitingMax limits the steps in a run's status.
	waitingMax = 10
	// textBytesMax and stackBytesMax limit what a run stores about an error and a panic.
	textBytesMax, stackBytesMax = 1 << 10, 8 << 10
	// idleAfter is short because most runs either end at once or wait for long.
	idleAfter = 2 * time.Second
	// retryMin is the first delay before a parked run tries its code or a compensation runs again.
	// parkedRetryMax and undoRetryMax are the longest delays.
	retryMin, parkedRetryMax, undoRetryMax = time.Second, 5 * time.Minute, time.Minute
)
