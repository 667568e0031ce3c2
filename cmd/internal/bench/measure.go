package bench

import (
	"context"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// measure calls start to add the clients to a load, lets them warm up, measures them, and stops them.
// An interrupted run still reports.
func measure(ctx context.Context, cfg Config, start func(*load.Load)) *Report {
	report := &Report{Clients: cfg.Clients}
	var mu sync.Mutex
	l := load.New(ctx, func(err error) {
		mu.Lock()
		defer mu.Unlock()
		report.addError(actors.ToReply(err))
	})
	start(l)
	l.Wait(cfg.Warmup)
	before := machine.CPUTime()
	s := l.Measure(cfg.Duration)
	used := machine.CPUTime() - before
	// The verification needs the outcome of every command.
	report.Acknowledged = l.Stop(context.WithoutCancel(ctx))

	report.DurationS = s.Period.Seconds()
	report.OpsPerS = s.PerSecond()
	report.P50Ms = s.Millis(50)
	report.P99Ms = s.Millis(99)
	report.P999Ms = s.Millis(99.9)
	report.MaxMs = s.Millis(100)
	report.ClientCPUS = used.Seconds()
	report.ClientCPUUsPerOp = s.MicrosPerCall(used)
	return report
}

func (r *Report) addError(reply *messages.Reply) {
	r.Errors++
	if outcomeUnknown(reply.GetCode()) {
		r.Unknown++
	}
	if r.ErrorSample == "" {
		r.ErrorSample = actors.CodeName(reply.GetCode()) + ": " + reply.GetMessage()
	}
}

func outcomeUnknown(code messages.Code) bool {
	return code == messages.Code_CODE_OUTCOME_UNKNOWN || code == messages.Code_CODE_SESSION_EXPIRED
}
