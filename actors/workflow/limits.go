package workflow

import (
	"math"
	"time"
)

const (
	// StepsMax limits the steps of a run, from its start or from its last [Workflow.Continue]. Compensations that run don't
	// count, and a [Map] is one step. A run that needs more steps continues, or starts child runs.
	StepsMax = 100_000
	// JournalBytesMax limits the journal of a run, in which it stores its steps since its start or its last [Workflow.Continue].
	// A step counts as its messages plus 256 bytes. Beyond the limit, no step or item starts; those that have started always
	// keep their results.
	JournalBytesMax = 1 << 30
	// MessageBytesMax limits each input, result, signal and request: 2 MiB.
	MessageBytesMax = 2 << 20
	// NameBytesMax limits the name of a step.
	NameBytesMax = 120
	// ItemsMax limits the items of one [Map].
	ItemsMax = 1_000_000
	// DefaultConcurrency is the default of [Concurrency].
	DefaultConcurrency = 100
	// ConcurrencyMax limits [Concurrency].
	ConcurrencyMax = 10_000
	// SignalsMax is how many signals may wait for a run to receive them. Beyond it, the run rejects the signals of clients.
	SignalsMax = 1000
	// DefaultRetention is the default of [Retention]: 7 days.
	DefaultRetention = 7 * 24 * time.Hour
)

// limits are the limits that depend on the cluster's feature level.
type limits struct {
	steps, journalBytes, messageBytes int
	// resultsBytes limits a journal with the results of the steps that have started below journalBytes.
	resultsBytes int
	// advice ends the text of an error.
	advice string
}

// limitsOf returns the limits of long runs, or else those that older programs can handle.
func limitsOf(long bool) limits {
	if long {
		return limits{steps: StepsMax, journalBytes: JournalBytesMax, messageBytes: MessageBytesMax, resultsBytes: math.MaxInt}
	}
	return limits{
		steps: 1000, journalBytes: 2 << 20, messageBytes: 256 << 10, resultsBytes: 16 << 20,
		advice: ". The limit is higher " + afterUpgrade,
	}
}

const afterUpgrade = "once the upgrade is finalized; see 'ringmaster upgrade'"

const (
	// A turn takes no further step once it has changed turnRows rows or has turnBytes of effects; see steps.hasRoom.
	turnRows, turnBytes = 2000, 2 << 20
	// rowBytesMax leaves room for a request, a compensation and a result.
	rowBytesMax = 3*MessageBytesMax + 64<<10
	// effectsBytesMax leaves room for a signal, turnBytes, one more step, and the deletion of old rows.
	effectsBytesMax = MessageBytesMax + turnBytes + rowBytesMax + 1<<20
	// stateBytesMax leaves room for the input, the result, and the input of the next run.
	stateBytesMax = 3*MessageBytesMax + 512<<10
	// sentSignalsMax replaces SignalsMax for actors, which have no caller that could try again.
	sentSignalsMax = 1_000_000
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
	// stopGrace is how long a run waits for the function of a canceled task to return.
	stopGrace = time.Minute
	// lastReplayTime is how long an overdue run tries to replay its function; see turn.mayReplay.
	lastReplayTime = 2 * time.Minute
)
