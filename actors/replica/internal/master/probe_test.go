package master

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type probeText = *wrapperspb.StringValue

var (
	probeDo     = actors.NewCommand[probeText, probeText]("probe", "Do")
	probeShow   = actors.NewQuery[probeText, probeText]("probe", "Show")
	probeEcho   = actors.NewTask[probeText, probeText]("probe", "Echo")
	probeBucket = actors.NewBucket[probeText]("entries")
)

// probe is a master whose actors run scripts. They live in the second partition of the group, so that a missing offset shows.
//
// A script is a list of words. Those that probe.onDo does not know are appended to the state, which is also the reply.
type probe struct {
	*fixture
	test  *testing.T
	table *messages.Table
	// ran has the script of each run of a handler.
	ran []string
	// hook is called by the word "hook". cured turns "fail" into an ordinary word.
	hook  func()
	cured bool
	// attempts are the attempts of tasks that have not run yet.
	attempts []func()
}

const probePartition = 2

func newProbe(t *testing.T, options ...actors.Option) *probe {
	p := &probe{fixture: newFixture(t, shared.Limits{}), test: t}
	p.table = &messages.Table{PartitionCount: 2}
	p.setLevel(ring.Level6)
	p.setTable(p.table)
	p.log.Log = probeLog{}
	p.env.Cfg.Work = func(f func()) { p.attempts = append(p.attempts, f) }
	p.env.Cfg.PartitionOf = func(_, key string) uint64 {
		if key == "remote" {
			return probePartition + 1
		}
		return probePartition
	}
	p.env.Inbox = p.env.Cfg.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if status, ok := ctx.Message().(*messages.AttemptStatus); ok {
			p.TaskStatus(status)
		} else {
			p.host.Tasks.Receive(ctx.Message())
		}
	}, call.OnLoop(p.loop)))
	p.env.Address = p.env.Inbox
	p.state.Reset(&messages.AppliedRow{Index: p.state.Applied, Others: [][]byte{nil}})
	p.deploy(options...)
	return p
}

func (p *probe) setLevel(level uint32) {
	p.table.Level, p.table.Upgrade = level, &messages.Upgrade{Finalized: level, FromStart: true}
}

// deploy starts a new term with another program.
func (p *probe) deploy(options ...actors.Option) {
	p.env.Cfg.Behaviors["probe"] = actors.Define("probe", append(options, actors.On(probeDo, p.onDo),
		actors.Do(probeEcho, func(_ context.Context, m probeText) (probeText, error) { return m, nil }),
		actors.Read(probeShow, func(v actors.View[probeText], m probeText) (probeText, error) {
			if m.GetValue() == "fail" {
				return nil, errors.New("it fails")
			}
			entry, _ := probeBucket.Get(v, "entry")
			return wrapperspb.String(v.State.GetValue() + entry.GetValue()), nil
		}))...)
	p.host.Turns.Costs = turns.NewCosts(p.env.Cfg.Behaviors, p.env.Cfg.Steady)
	p.failOver()
}

func (p *probe) onDo(tx *actors.Tx[probeText], script probeText) (probeText, error) {
	p.ran = append(p.ran, script.GetValue())
	for word := range strings.FieldsSeq(script.GetValue()) {
		verb, rest, _ := strings.Cut(word, ":")
		argument := wrapperspb.String(rest)
		if verb == "fail" && !p.cured {
			return nil, errors.New("it fails")
		}
		switch verb {
		case "panic":
			panic("it panics")
		case "reject":
			return nil, actors.Reject("no", "it rejects")
		case "hook":
			p.hook()
		case "ask":
			probeShow.Ask(tx, "remote", argument).Get()
		case "send":
			probeDo.Send(tx, "remote", argument)
		case "atomic":
			probeDo.Send(tx, "remote", argument, actors.Atomic())
		case "timer":
			probeDo.Schedule(tx, argument, actors.Named("t"), actors.In(p.env.Cfg.Limits.Tick))
		case "cancel-timer":
			tx.Cancel("t")
		case "task":
			probeEcho.Go(tx, argument, probeDo, actors.Labeled("t"))
		case "cancel-task":
			probeEcho.Cancel(tx, "t")
		case "overwrite":
			tx.State.Value = rest + tx.State.GetValue()[len(rest):]
		case "put":
			probeBucket.Put(tx, "entry", argument)
		default:
			tx.State.Value += word
		}
	}
	return wrapperspb.String(tx.State.GetValue()), nil
}

// probeCall is a call under construction. Unless a test changes its key, it goes to the actor x.
type probeCall struct{ *messages.Call }

func (*probe) script(text string) probeCall {
	return probeCall{&messages.Call{Kind: "probe", Key: "x", Method: "Do", Payload: encode(wrapperspb.String(text))}}
}

func (*probe) query() probeCall {
	return probeCall{&messages.Call{Kind: "probe", Key: "x", Method: "Show", Query: true}}
}

func (*probe) deletion() probeCall {
	return probeCall{&messages.Call{Kind: "probe", Key: "x", Delete: true}}
}

func (p *probe) erasure() probeCall { return p.deletion().method(protocol.EraseMethod) }

func (*probe) inspection() probeCall {
	c := readOf("x")
	c.GetQuestion().GetRead().Kind = "probe"
	return probeCall{c}
}

func (c probeCall) to(key string) probeCall {
	c.Key = key
	return c
}

func (c probeCall) method(name string) probeCall {
	c.Method = name
	return c
}

func (c probeCall) numbered(sequence, lowWater uint64) probeCall {
	c.Request = &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: sequence, LowWater: lowWater}
	return c
}

func (c probeCall) withKey(n int) probeCall { return probeCall{keyed(c.Call, n)} }

// sentBy turns the call into a send that follows the one with the number after.
func (c probeCall) sentBy(key string, sequence, after uint64) probeCall {
	c.Request = &messages.RequestID{Client: rows.SendSession(3), Sequence: sequence, LowWater: 1}
	c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
		Source: 3, Sequence: sequence, After: after, LowWater: 1, FromKind: "probe", FromKey: key,
	}}}
	return c
}

// probeReplies are the replies to some calls, as far as they have arrived.
type probeReplies []*pending

// String shows the text of each success, the code of each other reply, and "-" for a call that waits.
func (all probeReplies) String() string {
	var words []string
	for _, r := range all {
		text := &wrapperspb.StringValue{}
		switch {
		case r.Reply == nil:
			words = append(words, "-")
		case r.GetCode() == actors.CodeOK && proto.Unmarshal(r.GetPayload(), text) == nil && text.GetValue() != "":
			words = append(words, text.GetValue())
		default:
			words = append(words, strings.TrimPrefix(r.GetCode().String(), "CODE_"))
		}
	}
	return strings.Join(words, " ")
}

// submit gives the master some calls, without running anything.
func (p *probe) submit(calls ...probeCall) (replies probeReplies) {
	for _, c := range calls {
		r := &pending{}
		replies = append(replies, r)
		done := func(reply *messages.Reply) { r.Reply = reply }
		p.Request(&call.Request{Partition: probePartition, Call: proto.CloneOf(c.Call), Done: done})
	}
	return replies
}

// run is submit followed by passes. The first call of a free actor runs alone, and the others share the next batch.
func (p *probe) run(calls ...probeCall) probeReplies {
	replies := p.submit(calls...)
	p.passes()
	return replies
}

// release ends the holding of entries and checks.
func (p *probe) release() {
	p.log.holdEntries, p.log.holdChecks = false, false
	p.passes()
}

// want compares the printed forms of two values.
func (p *probe) want(what string, got, want any) {
	p.test.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		p.test.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// wantSettled checks that no request has left anything behind.
func (p *probe) wantSettled() {
	p.test.Helper()
	p.reads.advance()
	p.want("pending requests", p.ledger.pending, 0)
	p.want("room for results", p.ledger.results.Room(), p.host.Turns.Results.Limit())
	p.want("pending reads", len(p.reads.arrived)+len(p.reads.asked)+len(p.reads.confirmed)+len(p.reads.checks), 0)
	p.want("running actors", len(p.active.pool.Running()), 0)
	for _, s := range p.sessions.byID {
		p.want("running requests of a session", s.running.Count, 0)
	}
	for range p.active.pool.Len() {
		if a, idle := p.active.pool.LeastRecent(); idle {
			p.active.passivate(a)
		}
	}
	p.want("actors that can't be passivated", p.active.pool.Len(), 0)
}

func (*probe) actorID() actors.ActorID { return actors.ActorID{Kind: "probe", Key: "x"} }

func (p *probe) activation() *activation { return p.active.pool.Get(p.actorID()) }

func (p *probe) partition() *apply.Partition { return p.state.PartitionAt(probePartition) }

// lastEntry decodes the newest proposal.
func (p *probe) lastEntry() *messages.Entry {
	e, err := rows.DecodeEffects(p.log.entries[len(p.log.entries)-1])
	if err != nil {
		p.test.Fatal(err)
	}
	return e
}

func (p *probe) lastTurn() *messages.Turn {
	all := p.lastEntry().GetTurns()
	return all[len(all)-1]
}

// probeWorker keeps one batch until the test runs it.
type probeWorker struct{ job *turns.Job }

func (w *probeWorker) Wants(bool) bool { return w.job == nil }
func (w *probeWorker) Backlog() int    { return 0 }

func (w *probeWorker) Start(j *turns.Job) bool {
	w.job = j
	return true
}

// occupy keeps an actor busy with a call, until finish is called.
func (p *probe) occupy(c probeCall) (reply probeReplies, finish func()) {
	w := &probeWorker{}
	p.host.Turns.Workers = w
	return p.run(c), func() {
		w.job.Run()
		w.job.Done()
		p.passes()
	}
}

// probeStore fails the reads of the keys with a prefix.
type probeStore struct {
	rows.Store
	prefix []byte
	err    error
}

func (s probeStore) Get(key []byte) ([]byte, bool, error) {
	if bytes.HasPrefix(key, s.prefix) {
		return nil, false, s.err
	}
	return s.Store.Get(key)
}

func (s probeStore) Scan(from, to []byte, visit func(key, value []byte) error) error {
	if bytes.HasPrefix(from, s.prefix) {
		return s.err
	}
	return s.Store.Scan(from, to, visit)
}

// damage starts a new term in which the rows with a prefix are damaged. It returns their repair.
func (p *probe) damage(prefix []byte) *shared.Repair {
	p.flush()
	p.failOver()
	repair := &shared.Repair{Damage: rows.RowDamage(prefix, "a test"), Since: p.env.Tick}
	p.env.Repairs = map[string]*shared.Repair{string(prefix): repair}
	p.env.Cfg.Store = probeStore{p.store, prefix, &rows.DamageError{Damage: repair.Damage}}
	return repair
}

// failingWork takes an operator's action on all failing work.
func (p *probe) failingWork(action messages.FailingAction) *messages.FailingList {
	ask := &messages.Question_Failing{Failing: &messages.AskFailing{Action: action, Limit: 10}}
	got := p.run(probeCall{&messages.Call{Question: &messages.Question{Question: ask}}})[0]
	for i := 0; i < 10 && got.Reply == nil; i++ {
		p.ticks(1)
	}
	list := &messages.FailingList{}
	if err := proto.Unmarshal(got.GetPayload(), list); err != nil || got.GetCode() != actors.CodeOK {
		p.test.Fatalf("%v: got %v, error %v", action, got.Reply, err)
	}
	return list
}

// probeLog knows whether another replica could take over, but starts no transfer.
type probeLog struct {
	Log
	hasSuccessor bool
}

func (l probeLog) HasSuccessor(func(string) bool) bool { return l.hasSuccessor }

func (probeLog) TransferForKind([]string, func(string, string) bool) (node, kind string) {
	return "", ""
}
