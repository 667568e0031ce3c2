package master

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

// No method has had a large result before, so no estimate helps.
func TestLargeResultsStayWithinTheirMemory(t *testing.T) {
	const size, fit, calls = 10 << 10, 3, 20
	large := strings.Repeat("a", size)
	for name, script := range map[string]string{
		"states and replies": large[:size/2], "buckets": "put:" + large, "sends": "send:" + large, "tasks": "task:" + large,
		"timers": "timer:" + large, "queries": "",
	} {
		for _, keys := range []int{1, calls} {
			if keys == 1 && name == "states and replies" {
				continue // the state would grow
			}
			t.Run(fmt.Sprint(name, " of ", keys), func(t *testing.T) {
				p := newProbe(t)
				var all []probeCall
				for i := range calls {
					c := p.script(script)
					if script == "" {
						p.run(p.script("put:" + large).to(fmt.Sprint(i % keys)))
						c = p.query()
					}
					all = append(all, c.to(fmt.Sprint(i%keys)))
				}
				p.host.Turns.Results.Limit = func() int { return fit * size }
				p.log.holdEntries, p.log.holdChecks, p.ran = true, true, nil
				replies := p.run(all...)
				held := 0
				for _, b := range p.pipeline.all() {
					held += len(b.replies)
				}
				for _, rd := range append(p.reads.arrived, p.reads.asked...) {
					if rd.executed {
						held++
					}
				}
				p.want("results in memory", held, fit)
				p.release()
				for _, r := range replies {
					p.want("code", r.GetCode(), actors.CodeOK)
				}
				if script != "" {
					p.want("runs of handlers", len(p.ran), calls)
				}
				p.want("room", p.ledger.results.Room(), fit*size)
			})
		}
	}
}

func TestSmallResultsPassFullMemory(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a").to("small"))
	p.host.Turns.Results.Open().Add(1 << 30)
	p.want("query", p.run(p.query().to("small")), "a")
}

// A handler that began with free memory may return after others have filled it.
func TestResultBeyondTheBoundIsDiscardedAndRunsAgain(t *testing.T) {
	p := newProbe(t)
	others := p.host.Turns.Results.Open()
	p.hook = func() { others.Add(2 * p.host.Turns.Results.Limit()) }
	large := strings.Repeat("a", 8<<10)
	replies := p.run(p.script("b"), p.script("c"), p.script("hook "+large))
	p.want("replies", replies, "b bc -")
	others.Close()
	p.Tick()
	p.passes()
	p.want("replies after the wait", replies.String() == "b bc bc"+large, true)
	p.want("runs of handlers", len(p.ran), 4)
	p.wantSettled()
}

func TestEndOfATermReturnsItsResults(t *testing.T) {
	p := newProbe(t)
	p.log.holdEntries = true
	p.run(p.script(strings.Repeat("a", 8<<10)))
	p.log.holdEntries = false
	p.failOver()
	p.wantSettled()
}
