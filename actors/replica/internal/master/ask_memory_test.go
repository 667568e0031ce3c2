package master

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// askEighth is the unit of the limits of an askingActor's node.
const askEighth = requestBytesMin / 8

// fillNode lets other masters take or free memory, until the node's asks have a total.
func (a *askingActor) fillNode(total int) { a.env.Asks.Add(total - a.env.Asks.Load()) }

func (a *askingActor) wantReserved(t *turn, want int) {
	a.t.Helper()
	if t.req.AskBytes != want {
		a.t.Fatalf("the turn has reserved %d bytes, want %d", t.req.AskBytes, want)
	}
}

// wantAnswers checks the codes that the turn's next run will see.
func (a *askingActor) wantAnswers(t *turn, want ...actors.Code) {
	a.t.Helper()
	var got []actors.Code
	for _, q := range t.Earlier.Answers.Asks {
		got = append(got, q.Reply.GetCode())
	}
	if !slices.Equal(got, want) || t.Earlier.Seed != 7 {
		a.t.Fatalf("got the answers %v and the seed %d, want %v and 7", got, t.Earlier.Seed, want)
	}
}

func TestLimitsOfAskingTurns(t *testing.T) {
	for name, c := range map[string]struct {
		// own is what the master has reserved, on a node with some groups.
		peak, request, own, groups int
		forRoom                    bool
		wantEighths, wantBytes     int
	}{
		"unknown needs":           {wantEighths: 4, wantBytes: firstEstimate},
		"small":                   {peak: smallAsks - 1, wantEighths: 5, wantBytes: smallAsks - 1},
		"large":                   {peak: smallAsks, wantEighths: 4, wantBytes: smallAsks},
		"requests above the peak": {peak: 1, request: 100, wantEighths: 5, wantBytes: 2 * (askOverhead + 100)},
		"below its part":          {own: askEighth - 1, groups: 3, wantEighths: 4, wantBytes: firstEstimate},
		"at its part":             {own: askEighth, groups: 3, wantEighths: 3, wantBytes: firstEstimate},
		"publisher":               {forRoom: true, request: smallAsks, wantEighths: 5, wantBytes: 2 * (askOverhead + smallAsks)},
	} {
		t.Run(name, func(t *testing.T) {
			q := &protocol.Ask{Payload: make([]byte, c.request)}
			if c.forRoom {
				q.Kind = protocol.TopicKind
			}
			for free, want := range []int{0, c.wantBytes} {
				a := newAskingActor(t)
				client := a.newTurn(guard.Command)
				a.asks.memory.queueOf(asker{client.Method, c.forRoom}).peak = c.peak
				a.env.Groups.Add(c.groups - a.env.Groups.Load())
				a.ledger.askBytes = c.own
				a.fillNode(c.wantEighths*askEighth - free)
				if got := a.asks.memory.admit(&askWait{turns: []*turn{client}}, []*protocol.Ask{q, q}); got != (free > 0) {
					t.Errorf("%d bytes below the limit: admitted = %t", free, got)
				}
				a.wantReserved(client, want)
			}
		})
	}
}

func TestMethodsTakeTurnsAtFreedAskMemory(t *testing.T) {
	a := newAskingActor(t)
	a.ask(a.newTurn(guard.Command), 0)
	queue := func(method string) *turn {
		client := a.newTurn(guard.Command)
		client.Method, _ = a.act.Behavior.Method(method)
		a.ask(client, 0)
		return client
	}
	a.fillNode(4 * askEighth)
	adds := []*turn{queue("Add"), queue("Add"), queue("Add")}
	jobs := []*turn{queue("Job"), queue("Job")}
	a.fillNode(4*askEighth - 3*firstEstimate)
	newcomer := queue("Add")
	a.asks.advance()
	a.wantQueued(adds[0], jobs[0], adds[1])
	a.fillNode(0)
	a.asks.advance()
	a.wantQueued(jobs[1], adds[2], newcomer)
	if got := a.host.Rounds.plan.asking; got != 1 || len(a.inNetwork) != 1 {
		t.Errorf("%d turns count as asking, with %d queries; want only the first turn", got, len(a.inNetwork))
	}
}

func TestOnlyLongWaitsForAskMemoryAreReported(t *testing.T) {
	for delay, want := range map[time.Duration]uint64{askDelayReported: 0, askDelayReported + 1: 1} {
		a := newAskingActor(t)
		a.fillNode(requestBytesMin)
		a.ask(a.newTurn(guard.Command), 0)
		a.now += int64(delay)
		a.fillNode(0)
		a.asks.advance()
		if got := a.incidents(protocol.AskDelayed); got != want {
			t.Errorf("after %v: got %d incidents, want %d", delay, got, want)
		}
	}
}

func TestAsksAreRefusedAfterALongWaitForMemory(t *testing.T) {
	a := newAskingActor(t)
	a.fillNode(requestBytesMin)
	client := a.newTurn(guard.Command)
	a.ask(client, 0)
	a.now += int64(askTimeMax) - 1
	a.asks.ticked()
	a.wantQueued()
	a.now++
	a.asks.ticked()
	a.wantQueued(client)

	a.ask(client, 0)
	a.passes()
	a.wantQueued(client)
	a.wantAnswers(client, actors.CodeOverloaded)
	a.asks.memory.ended(client)
	a.wantReserved(client, 0)
	a.wantNoWaits()
	if len(a.inNetwork) > 0 {
		t.Error("the refused query was sent")
	}
}

func TestReservationsFollowTheNeedsOfAMethod(t *testing.T) {
	a := newAskingActor(t)
	for _, step := range []struct{ reserves, needs int }{
		{firstEstimate, 2000},
		{2000, 64_000}, // rises at once
		{64_000, 2000}, // falls by an eighth
		{56_000, 55_000},
		{55_000, actors.AskBytesMax + 1},
		{actors.AskBytesMax, 2000},
	} {
		client := a.newTurn(guard.Command)
		a.ask(client, 10)
		a.wantReserved(client, step.reserves)
		a.answerAsks(step.needs - askOverhead - 10)
		a.wantReserved(client, max(step.reserves, step.needs))
		a.asks.memory.ended(client)
		a.wantReserved(client, step.needs)
		a.ledger.finished(client.req)
	}
}

// The state may change while a turn waits for memory, so that its handler no longer asks.
func TestTurnThatNoLongerAsksLeavesThePeak(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	queue := &askQueue{peak: 8000}
	a.asks.memory.reserve(client, queue, 0)
	a.asks.memory.ended(client)
	a.wantReserved(client, 0)
	if queue.peak != 8000 {
		t.Errorf("the peak is %d, want 8000", queue.peak)
	}
}

func TestAdmittedTurnOnAFullNode(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	a.ask(client, 0)

	// It may use its whole reservation, and keeps small requests and answers beyond that.
	a.fillNode(requestBytesMin)
	a.answerAsks(firstEstimate - askOverhead)
	a.ask(client, largeRequest-askOverhead-1)
	a.answerAsks(largeRequest - 1)
	a.wantReserved(client, firstEstimate+2*(largeRequest-1))

	// A large answer needs room.
	a.ask(client, 0)
	a.fillNode(6*askEighth - 1)
	a.answerAsks(largeRequest)
	a.wantAnswers(client, actors.CodeOK, actors.CodeOK, actors.CodeOK)

	// Without room, the turn starts over, and then reserves all that it needed.
	a.ask(client, 0)
	needed := client.req.AskBytes + largeRequest
	a.fillNode(6 * askEighth)
	a.answerAsks(largeRequest)
	a.wantAnswers(client)
	a.wantReserved(client, 0)
	a.fillNode(0)
	a.ask(client, 0)
	a.wantReserved(client, needed)

	// It does so only once.
	a.fillNode(6 * askEighth)
	a.answerAsks(needed)
	a.wantAnswers(client, actors.CodeOverloaded)
}

func TestAsksOfAnExemptTurnStillCount(t *testing.T) {
	a := newAskingActor(t)
	a.fillNode(requestBytesMin)
	exempt := a.newTurn(guard.UpkeepSend)
	a.ask(exempt, 0)
	a.answerAsks(5)
	a.asks.memory.ended(exempt)
	a.wantReserved(exempt, askOverhead+5)
}

func TestLargeRequestWithoutRoomRestartsItsTurn(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	a.ask(client, firstEstimate)
	a.answerAsks(0)
	a.fillNode(6 * askEighth)
	a.ask(client, largeRequest-askOverhead, 0)
	if len(a.inNetwork) != 1 {
		t.Fatalf("%d queries were sent, want only the small one", len(a.inNetwork))
	}
	a.answerAsks(0)
	a.wantAnswers(client)
}

// With that answer, the handler fails for its size. An overload would make the caller retry in vain.
func TestWaitKeepsOneAnswerAboveTheLimitOfATurn(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	a.ask(client, 0, 1, 2, 3)
	a.answerAsks(actors.AskBytesMax, largeRequest, largeRequest, largeRequest-1)
	a.wantAnswers(client, actors.CodeOK, actors.CodeOK, actors.CodeOverloaded, actors.CodeOK)
}

func TestTurnThatWaitedForMemoryReservesItsRequests(t *testing.T) {
	a := newAskingActor(t)
	a.fillNode(requestBytesMin)
	client := a.newTurn(guard.Command)
	a.ask(client, 2*firstEstimate)
	a.fillNode(0)
	a.asks.advance()
	a.wantReserved(client, 2*firstEstimate+askOverhead)
}

func TestWaitsOfAllMethodsForMemoryEnd(t *testing.T) {
	a := newAskingActor(t)
	a.fillNode(requestBytesMin)
	for _, method := range []string{"Add", "Job"} {
		client := a.newTurn(guard.Command)
		client.Method, _ = a.act.Behavior.Method(method)
		a.ask(client, 0)
	}
	a.now += int64(askTimeMax)
	a.asks.ticked()
	a.wantQueued(a.made...)
	a.ask(a.made[0], 0)
	refusal := a.made[0].Earlier.Answers.Asks[0].Reply
	wantExactly(t, "pause", refusal.GetRetryAfterMs(), shared.SlowRetryMs)
	wantExactly(t, "names the flag", strings.Contains(refusal.GetMessage(), "--memory"), true)
}

func TestOnlyMasterOfANodeHasTheWholeShareOfAsks(t *testing.T) {
	a := newAskingActor(t)
	a.env.Groups.Add(1 - a.env.Groups.Load())
	a.ledger.askBytes = 3*askEighth - 1
	a.fillNode(3 * askEighth)
	wantExactly(t, "admitted", a.asks.memory.reserve(a.newTurn(guard.Command), &askQueue{}, 0), true)
}

func TestWaitKeepsNoAnswerOnceItsTurnIsTooLarge(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	a.ask(client, 0, 1)
	a.answerAsks(actors.AskBytesMax+1, largeRequest)
	a.wantAnswers(client, actors.CodeOK, actors.CodeOverloaded)
}

func TestGrowingTurnDoesNotLowerThePeak(t *testing.T) {
	a := newAskingActor(t)
	client := a.newTurn(guard.Command)
	client.askUsage.queue = &askQueue{peak: 8000}
	a.asks.memory.use(client, 10, true)
	wantExactly(t, "peak", client.askUsage.queue.peak, 8000)

	// Nor does it keep the memory of an answer that was refused.
	a.fillNode(requestBytesMin)
	a.asks.memory.use(client, largeRequest, false)
	a.asks.memory.ended(client)
	a.wantReserved(client, 10)
}

func TestAnsweredTurnResumesBeforeANewlyAdmittedOne(t *testing.T) {
	a := newAskingActor(t)
	a.ask(a.newTurn(guard.Command), 0)
	a.fillNode(requestBytesMin)
	a.ask(a.newTurn(guard.Command), 0)
	a.fillNode(0)
	a.answerAsks(0)
	a.wantQueued(a.made...)
}
