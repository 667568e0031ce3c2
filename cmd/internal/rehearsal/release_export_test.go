package rehearsal

import (
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// FieldCheckOf returns the check of fields for a program that exists only as a description, so that
// a test needs no generated code for each release. old is nil for a backup without a description.
func FieldCheckOf(old, now *schema.Program) Check {
	p := programs{now: now, old: []*schema.Program{old}}
	if old == nil {
		p.old, p.undescribed = nil, []string{"a test"}
	}
	c := newFieldCheck(p)
	return Check{Send: c.send, Event: c.event, Finish: c.finish, Actor: func(a *Actor) {
		var run *storedRun
		if runlist.IsWorkflow(a.Behavior) {
			run = new(runCheck).read(a)
		}
		c.actor(a, run)
	}}
}

// With returns the configuration with further checks.
func (c Config) With(checks []Check) Config {
	c.checks = checks
	return c
}
