package master

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type planText = *wrapperspb.StringValue

var (
	planStart    = actors.NewCommand[planText, planText]("counter", "Start")
	planLater    = actors.NewCommand[planText, planText]("counter", "Later")
	planContinue = actors.NewInternalCommand[planText, planText]("counter", "Continue")
	planAnswered = actors.NewInternalCommand[planText, planText]("counter", "Answered")
)

// groups are three masters at level 7, with a network that the test steps. The first letter of a key names its partition:
// a and b are in the first group, c and d in the second, and e and f in the third.
//
// The counters follow a plan such as "a1: c1 >e1; e1: reject", which starts at its first actor. Each adds 1 to its value, takes
// the steps after its key, and replies "reply of KEY":
//
//	c1     an atomic send            reject  rejects with the code KEY
//	>c1    a forward                 fail    returns an error
//	?c1    an atomic send, ReplyTo   erase   erases the actor
//	~c1    an ordinary one, ReplyTo  empty   replies with the empty message
//	+5000  pads the reply            panic   panics
//	@f     subscribes to a topic     !f      publishes to it
type groups struct {
	t        *testing.T
	table    *messages.Table
	limits   shared.Limits
	behavior *actors.Behavior
	masters  []*fixture
	// network has the calls and replies that have not arrived, oldest first. submitted has all calls of the masters.
	network   []func()
	submitted []*messages.Call
	// loses selects the calls that never arrive. It may be nil.
	loses func(*messages.Call) bool
	// log has the committed entries of all groups, in order. logged is the newest index of each group in it.
	log    []*messages.Entry
	logged map[*fixture]uint64
	// ran has the key of each run of a plan's handler, and answers what the commands of ReplyTo and IfRejected got.
	ran, answers []string
	keys         int
}

const groupsPartitions = 6

func newGroups(t *testing.T, limits shared.Limits, options ...actors.Option) *groups {
	g := &groups{t: t, limits: limits, table: &messages.Table{PartitionCount: groupsPartitions}, logged: map[*fixture]uint64{}}
	g.setLevel(ring.Level7)
	g.behavior = counter(append(options,
		actors.On(planStart, g.followPlan), actors.On(planContinue, g.followPlan),
		actors.On(planLater, func(tx counterTx, plan planText) (planText, error) {
			planContinue.Schedule(tx, plan, actors.In(time.Hour))
			return nil, nil
		}),
		actors.On(planAnswered, func(tx counterTx, m planText) (planText, error) {
			g.answers = append(g.answers, tx.Actor().Key+" got "+unpadded(m.GetValue())+" from "+tx.From().Key)
			return nil, nil
		}))...)
	for p := range uint64(groupsPartitions + 1) {
		g.table.Assignments = append(g.table.Assignments, &messages.Assignment{Partition: p, Shared: p > 0 && p%2 == 0})
	}
	for _, group := range []protocol.GroupID{1, 3, 5} {
		g.addMaster(group, memstore.New(), &messages.AppliedRow{Others: [][]byte{nil}})
	}
	return g
}

func (g *groups) setLevel(level uint32) {
	g.table.Level, g.table.Upgrade = level, &messages.Upgrade{Finalized: level, FromStart: true}
}

func (g *groups) addMaster(group protocol.GroupID, store *memstore.Store, applied *messages.AppliedRow) {
	f := newGroupFixture(g.t, group, store, applied, func(cfg *shared.Config) {
		cfg.Limits, cfg.PartitionOf, cfg.Submit = g.limits, partitionByLetter, g.submit
		cfg.Behaviors["counter"] = g.behavior
		cfg.Table = func() *messages.Table { return g.table }
	})
	f.log.Log = probeLog{}
	g.masters = append(g.masters, f)
	g.logged[f] = f.state.Applied
}

func partitionByLetter(kind, key string) uint64 {
	if kind == actors.SubscriptionKind {
		return ring.CursorPartition(key)
	}
	return uint64(key[0]-'a') + 1
}

func (g *groups) followPlan(tx counterTx, plan planText) (reply planText, err error) {
	key := tx.Actor().Key
	g.ran = append(g.ran, key)
	tx.State.Value++
	reply = wrapperspb.String("reply of " + key)
	_, steps, _ := strings.Cut(plan.GetValue(), key+":")
	steps, _, _ = strings.Cut(steps, ";")
	for step := range strings.FieldsSeq(steps) {
		switch rest := step[1:]; {
		case step == "reject":
			return nil, actors.Reject(key, "%s is closed", key)
		case step == "fail":
			return nil, fmt.Errorf("%s is broken", key)
		case step == "panic":
			panic(key + " has a bug")
		case step == "erase":
			tx.Erase()
		case step == "empty":
			reply = nil
		case step[0] == '+':
			padding, _ := strconv.Atoi(rest)
			reply.Value += strings.Repeat(".", padding)
		case step[0] == '@' || step[0] == '!':
			topicStep(tx, step)
		case step[0] == '>':
			reply, err = planContinue.Forward(tx, rest, plan)
		case step[0] == '?':
			planContinue.Send(tx, rest, plan, actors.Atomic(), actors.ReplyTo(planAnswered))
		case step[0] == '~':
			planContinue.Send(tx, rest, plan, actors.ReplyTo(planAnswered), actors.IfRejected(planAnswered, wrapperspb.String("no")))
		default:
			planContinue.Send(tx, step, plan, actors.Atomic())
		}
	}
	return reply, err
}

// unpadded replaces the padding of a reply with its size.
func unpadded(reply string) string {
	if i := strings.IndexByte(reply, '.'); i >= 0 {
		return fmt.Sprintf("%s +%d", reply[:i], len(reply)-i)
	}
	return cmp.Or(reply, "nothing")
}

// of returns the master of an actor.
func (g *groups) of(key string) *fixture { return g.masterOf(partitionByLetter("counter", key)) }

func (g *groups) masterOf(partition uint64) *fixture {
	return g.masters[slices.IndexFunc(g.masters, func(f *fixture) bool { return f.state.PartitionAt(partition) != nil })]
}

func (g *groups) submit(c *messages.Call, done func(*messages.Reply)) {
	g.submitted = append(g.submitted, c)
	if g.loses != nil && g.loses(c) {
		return
	}
	g.network = append(g.network, func() {
		g.request(c, func(reply *messages.Reply) { g.network = append(g.network, func() { done(reply) }) })
	})
}

func (g *groups) request(c *messages.Call, done func(*messages.Reply)) {
	partition := c.GetPartition()
	if partition == 0 {
		partition = partitionByLetter(c.GetKind(), c.GetKey())
	}
	g.masterOf(partition).Request(&call.Request{Call: proto.CloneOf(c), Partition: partition, Done: done})
}

// passes runs everything that needs neither the network nor a tick.
func (g *groups) passes() {
	for _, f := range g.masters {
		f.passes()
		for _, data := range f.log.entries[g.logged[f]:f.state.Applied] {
			e := &messages.Entry{}
			if err := proto.Unmarshal(data, e); err != nil {
				g.t.Fatal(err)
			}
			if data != nil {
				g.log = append(g.log, e)
			}
		}
		g.logged[f] = f.state.Applied
	}
}

// step lets some calls or replies arrive, and reports whether there were that many.
func (g *groups) step(count int) bool {
	for range count {
		if len(g.network) == 0 {
			return false
		}
		arrive := g.network[0]
		g.network = g.network[1:]
		arrive()
		g.passes()
	}
	return true
}

// deliverAll steps until the network is empty. No time passes.
func (g *groups) deliverAll() {
	if g.step(repeatsMax) {
		g.t.Fatal("the network is still busy")
	}
}

// settle steps and ticks until all requests and sends have ended.
func (g *groups) settle() {
	g.deliverAll()
	busy := func(f *fixture) bool { return f.ledger.pending+f.outbox.Count() > 0 }
	for range g.masters[0].while("a master is still busy", func() bool { return slices.ContainsFunc(g.masters, busy) }) {
		g.tick()
		g.deliverAll()
	}
}

func (g *groups) tick() {
	for _, f := range g.masters {
		f.ticks(1)
	}
	g.passes()
}

func (g *groups) holdEntries(hold bool) {
	for _, f := range g.masters {
		f.log.holdEntries = hold
	}
	g.passes()
}

// restartAll writes all rows, and replaces all masters.
func (g *groups) restartAll() {
	for _, f := range g.masters {
		f.flush()
		f.failOver()
	}
}

// split moves the partition of an actor into a new group.
func (g *groups) split(key string) {
	f := g.of(key)
	start := partitionByLetter("counter", key)
	g.table.Assignments[start].Shared = false
	index, _ := f.ProposeSplit([]uint64{start})
	f.state.Applied++
	f.state.Add(f.env.Term, f.log.entries[index-1], nil)
	f.state.KeepOnly(1)
	f.Committed(index, f.env.Term)
	f.store.Edit(f.state.Build(f.env.Term)...)
	created := f.state.Divide()[0]
	f.state.Written(index)
	f.RowsWritten(index)
	g.addMaster(created.ID, f.store, created.Applied)
	g.passes()
}

// planCall is a client's call, with its reply once there is one.
type planCall struct {
	*pending
	call *messages.Call
}

func (g *groups) call(c *messages.Call) planCall {
	p := &pending{}
	g.request(c, func(reply *messages.Reply) { p.Reply = reply })
	g.passes()
	return planCall{p, c}
}

// start calls the first actor of a plan, with a new idempotency key.
func (g *groups) start(plan string) planCall {
	g.keys++
	return g.call(keyed(planOf(planStart.Name(), plan), g.keys))
}

func planOf(method, plan string) *messages.Call {
	key, _, _ := strings.Cut(plan, ":")
	return &messages.Call{Kind: "counter", Key: key, Method: method, Payload: encode(wrapperspb.String(plan))}
}

// run is start followed by settle.
func (g *groups) run(plan string) planCall {
	p := g.start(plan)
	g.settle()
	return p
}

// result describes the reply to a plan.
func (p planCall) result() string {
	switch {
	case p.Reply == nil:
		return "waits"
	case p.GetRejection().GetAbort() != messages.Abort_ABORT_UNSPECIFIED:
		return p.GetRejection().GetAbort().String()
	case p.GetRejection() != nil:
		return "rejected by " + p.GetRejection().GetCode()
	case p.GetCode() != messages.Code_CODE_OK:
		return strings.TrimPrefix(p.GetCode().String(), "CODE_")
	case p.GetReplyDropped():
		return "dropped"
	}
	text := &wrapperspb.StringValue{}
	if err := proto.Unmarshal(p.GetPayload(), text); err != nil {
		return err.Error()
	}
	return unpadded(text.GetValue())
}

// outcome asks for the outcome of a call, and describes it like a reply.
func (g *groups) outcome(p planCall) string {
	question := outcomeOf(p.call)
	question.Partition = partitionByLetter("counter", p.call.GetKey())
	out := &messages.OutcomeOf{}
	if err := proto.Unmarshal(g.call(question).GetPayload(), out); err != nil {
		return err.Error()
	}
	reply := &messages.Reply{Payload: out.GetReply(), Rejection: out.GetRejection(), ReplyDropped: out.GetReplyDropped()}
	if out.GetState() == messages.OutcomeState_OUTCOME_STATE_COMMITTED {
		reply.Code = messages.Code_CODE_OK
	}
	return planCall{pending: &pending{reply}}.result()
}

// turns returns the logged turns, without the notes of erasures.
func (g *groups) turns() (list []*messages.Turn) {
	for _, e := range g.log {
		list = append(list, e.GetTurns()...)
	}
	return slices.DeleteFunc(list, (*messages.Turn).GetFenced)
}

// entries describes the log by the keys of its turns. "a1?" is a prepared turn, and "a1!" its decision.
func (g *groups) entries() string {
	var list []string
	for _, e := range g.log {
		var keys []string
		for _, t := range e.GetTurns() {
			switch {
			case t.Prepared != nil:
				keys = append(keys, t.GetKey()+"?")
			case t.GetDecides():
				keys = append(keys, t.GetKey()+"!")
			case !t.GetFenced():
				keys = append(keys, t.GetKey())
			}
		}
		list = append(list, strings.Join(keys, " "))
	}
	return strings.Join(list, " | ")
}

// rowsWith writes all rows, and counts those that contain a text.
func (g *groups) rowsWith(text string) (inSessions, apart int) {
	for _, f := range g.masters {
		f.flush()
		for key, value := range f.store.All() {
			switch {
			case !bytes.Contains(value, []byte(text)):
			case rows.RelativeKey([]byte(key))[0] == protocol.ReplyRow:
				apart++
			default:
				inSessions++
			}
		}
	}
	return inSessions, apart
}

// wantValue checks that some counters have a value, and that no transaction is left.
func (g *groups) wantValue(want int64, keys string) {
	g.t.Helper()
	for key := range strings.FieldsSeq(keys) {
		wantExactly(g.t, "value of "+key, g.call(getOf(key)).value(), want)
	}
	for _, f := range g.masters {
		f.wantValues(g.t, nil)
		wantExactly(g.t, "locked bytes", f.env.Prepared.Load(), 0)
	}
}

// afterEachFailover starts a plan once for each way to interrupt it, and lets its caller retry.
func afterEachFailover(t *testing.T, create func(*testing.T) *groups, plan string, check func(g *groups, first, retry planCall)) {
	for steps, more := 0, true; more; steps++ {
		for _, victims := range []string{"a", "c", "e", "ace"} {
			for _, stage := range []string{"proposed", "committed", "written"} {
				t.Run(fmt.Sprint(steps, " steps, ", stage, ", ", victims), func(t *testing.T) {
					g := create(t)
					g.holdEntries(steps == 0 && stage == "proposed")
					first := g.start(plan)
					g.step(max(steps-1, 0))
					g.holdEntries(stage == "proposed")
					more = g.step(min(steps, 1))
					for key := range strings.SplitSeq(victims, "") {
						f := g.of(key)
						if stage == "written" {
							f.flush()
						}
						f.failOver()
					}
					g.holdEntries(false)
					retry := g.call(first.call)
					g.settle()
					check(g, first, retry)
				})
			}
		}
		more = more && !t.Failed()
	}
}
