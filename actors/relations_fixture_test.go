package actors_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/lease"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	peerText = *wrapperspb.StringValue
	peerTx   = *actors.Tx[peerText]
)

var (
	peerDo      = actors.NewCommand[peerText, peerText]("peer", "Do")
	peerNoticed = actors.NewCommand[*actors.Notice, peerText]("peer", "Noticed")
	peerJoin    = actors.NewCommand[peerText, *actors.Rights]("peer", "Join")
	peerLeave   = actors.NewCommand[*actors.Departure, peerText]("peer", "Leave")
	peerShout   = actors.NewBroadcast[peerText]("peer", "Shout")
	peerNotes   = actors.NewBucket[peerText]("notes")
)

// peers runs activations without an engine, and describes their turns. See TestRelationScenarios.
type peers struct {
	t         *testing.T
	behaviors map[string]*actors.Behavior
	host      *library.Host
	now       time.Time
	seed      uint64
	// job is the handler of Do.
	job func(peerTx)
	// rejects makes the handlers of notices, joins and departures reject.
	rejects bool

	live          map[actors.ActorID]*actors.Activation
	stored, saved map[actors.ActorID]*peerRows
	network       []peerSend
	out           strings.Builder
}

type peerSend struct {
	from actors.ActorID
	*messages.Send
}

func newPeers(t *testing.T) *peers {
	p := &peers{t: t, now: time.Unix(100, 0), stored: map[actors.ActorID]*peerRows{}, saved: map[actors.ActorID]*peerRows{}}
	p.host = &library.Host{CountIncident: func(_ string, i protocol.Incident) { p.printf("  incident %s", i) }}
	p.deploy(10 * time.Second)
	return p
}

// deploy starts a program, which has no presence if grace is 0.
func (p *peers) deploy(grace time.Duration, options ...actors.Option) {
	if grace > 0 {
		options = append(options, actors.Presence(peerJoin, peerLeave, grace), peerShout)
	}
	b := actors.Define("peer", append(options,
		actors.On(peerDo, func(tx peerTx, _ peerText) (peerText, error) {
			p.job(tx)
			return nil, nil
		}),
		actors.On(peerNoticed, func(tx peerTx, n *actors.Notice) (peerText, error) { return nil, p.handle(tx, brief(n)) }),
		actors.On(peerJoin, func(tx peerTx, _ peerText) (*actors.Rights, error) {
			return &actors.Rights{Listen: []string{"Shout"}}, p.handle(tx, describeMember(tx))
		}),
		actors.On(peerLeave, func(tx peerTx, _ *actors.Departure) (peerText, error) { return nil, p.handle(tx, describeMember(tx)) }),
	)...)
	b.Hints().Failure = func(state proto.Message) string {
		_, cause, _ := strings.Cut(state.(peerText).GetValue(), "failing-")
		return cause
	}
	p.behaviors = map[string]*actors.Behavior{"peer": b, protocol.LeaseKind: lease.Behavior()}
	p.live = map[actors.ActorID]*actors.Activation{}
}

func describeMember(tx peerTx) string {
	return fmt.Sprintf("%s of %s/%s, count %d", tx.Member(), tx.Caller().Name, tx.Caller().Claim("team"), actors.MemberCount(tx))
}

func (p *peers) handle(tx peerTx, what string) error {
	if from := tx.From().Key; from != "" {
		what += " from " + from
	}
	p.printf("  handler %s", what)
	if id := tx.CorrelationID(); id != "" {
		p.t.Errorf("the handler sees the runtime's correlation ID %q", id)
	}
	if p.rejects {
		return actors.Reject("no", "not now")
	}
	return nil
}

func (p *peers) rowsOf(id actors.ActorID) *peerRows {
	if p.stored[id] == nil {
		p.stored[id] = &peerRows{entries: map[[2]string][]byte{}}
	}
	return p.stored[id]
}

func (p *peers) activation(id actors.ActorID) *actors.Activation {
	if p.live[id] == nil {
		a, err := p.behaviors[id.Kind].Activate(id, p.rowsOf(id).Stored, p.rowsOf(id))
		p.check(err)
		a.Among(p.behaviors, true)
		p.live[id] = a
	}
	p.live[id].SetHost(p.host)
	return p.live[id]
}

func (p *peers) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// method returns a method of a kind, or nil.
func (p *peers) method(kind, name string) *actors.Method {
	b := p.behaviors[kind]
	if b == nil {
		return nil
	}
	m, _ := b.Method(name)
	builtin, _ := b.Builtin(name)
	return cmp.Or(m, builtin)
}

// turn runs a method, and stores and prints its effects.
func (p *peers) turn(id actors.ActorID, method string, in actors.Input) (actors.Effects, error) {
	in.Method = p.method(id.Kind, method)
	in.Now, in.Seed = p.now, p.seed
	run := p.activation(id).Command
	if in.Method != nil && in.Method.Query {
		run = p.activation(id).Query
	}
	e, err := run(in)
	if err != nil {
		p.printf("  %s", strings.Replace(err.Error(), method+" of "+id.String()+": ", "", 1))
	}
	p.commit(id, e)
	p.printReply(in.Method, e)
	return e, err
}

func (p *peers) commit(id actors.ActorID, e actors.Effects) {
	p.printEffects(id, e)
	p.rowsOf(id).apply(e)
	p.live[id].Taken()
	for _, s := range e.Sends {
		if s.GetKind() == "peer" {
			p.network = append(p.network, peerSend{id, s})
		}
	}
}

// do runs a function as a handler of a peer.
func (p *peers) do(key string, in actors.Input, job func(peerTx)) (actors.Effects, error) {
	p.job = job
	p.seed += 100
	return p.turn(peerID(key), "Do", in)
}

// call runs a method whose request is in protobuf's text format.
func (p *peers) call(id actors.ActorID, method, request string, in actors.Input) (actors.Effects, error) {
	m := p.method(id.Kind, method).Request.New().Interface()
	p.check(prototext.Unmarshal([]byte(request), m))
	in.Payload, _ = proto.Marshal(m)
	return p.turn(id, method, in)
}

// deliver runs the sends to some peers, or to all, until none is left.
func (p *peers) deliver(keys ...string) {
	wanted := func(s peerSend) bool { return len(keys) == 0 || slices.Contains(keys, s.GetKey()) }
	for i := slices.IndexFunc(p.network, wanted); i >= 0; i = slices.IndexFunc(p.network, wanted) {
		s := p.network[i]
		p.network = slices.Delete(p.network, i, i+1)
		p.printf("%s gets %s", s.GetKey(), s.GetMethod())
		p.turn(peerID(s.GetKey()), s.GetMethod(), actors.Input{From: s.from, Payload: s.GetPayload(), CorrelationID: s.GetCorrelationId()})
	}
}

// fire runs the earliest timer of an actor, at its time unless that has passed. A payload replaces the timer's own.
func (p *peers) fire(id actors.ActorID, payload []byte) {
	c := slices.MinFunc(p.rowsOf(id).Timers, func(a, b *messages.TimerChange) int {
		return cmp.Compare(a.GetTimer().GetDue(), b.GetTimer().GetDue())
	})
	timer := c.GetTimer()
	if payload == nil {
		payload = timer.GetPayload()
	}
	p.now = time.Unix(0, max(p.now.UnixNano(), timer.GetDue()))
	p.turn(id, timer.GetMethod(), actors.Input{Payload: payload, Fired: &messages.Fired{Name: c.GetName(), Due: timer.GetDue()}})
}

// peerID parses the key of a peer, lease/KEY or topic/KEY.
func peerID(name string) actors.ActorID {
	if kind, key, found := strings.Cut(name, "/"); found {
		return actors.ActorID{Kind: "ringmaster-" + kind, Key: key}
	}
	return actors.ActorID{Kind: "peer", Key: name}
}

// attachment parses CLIENT@LEASE.NUMBER. The number is also the client's attempt.
func (p *peers) attachment(text string) *messages.Attachment {
	client, rest, _ := strings.Cut(text, "@")
	a := &messages.Attachment{Client: client}
	_, err := fmt.Sscanf(rest, "%d.%d", &a.Lease, &a.Number)
	p.check(err)
	a.Attempt = a.GetNumber()
	return a
}

func (p *peers) number(text string) int {
	n, err := strconv.Atoi(text)
	p.check(err)
	return n
}

func (p *peers) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	p.check(err)
	return d
}

// peerRows is a stored actor. It implements actors.Buckets.
type peerRows struct {
	actors.Stored
	// entries is keyed by bucket and key.
	entries map[[2]string][]byte
	// namesErr is the error of Names.
	namesErr error
}

func (r *peerRows) clone() *peerRows {
	c := &peerRows{Stored: r.Stored, entries: maps.Clone(r.entries)}
	c.Timers = slices.Clone(r.Timers)
	return c
}

func (r *peerRows) apply(e actors.Effects) {
	if e.Changed {
		r.State, r.Version = e.State, 1
	}
	for _, w := range e.Buckets {
		r.Version = 1
		if key := [2]string{w.GetBucket(), string(w.GetKey())}; w.GetDeleted() {
			delete(r.entries, key)
		} else {
			r.entries[key] = w.GetValue()
		}
	}
	for _, c := range e.Timers {
		r.Timers = slices.DeleteFunc(r.Timers, func(old *messages.TimerChange) bool { return old.GetName() == c.GetName() })
		if c.GetTimer() != nil {
			r.Timers = append(r.Timers, c)
		}
	}
	if e.Deleted {
		r.State, r.Version = nil, 0
		clear(r.entries)
	}
}

func (r *peerRows) Get(bucket string, key []byte) ([]byte, bool, error) {
	value, found := r.entries[[2]string{bucket, string(key)}]
	return value, found, nil
}

func (r *peerRows) Scan(bucket string, from, to []byte, _ bool, visit func(key, value []byte) bool) error {
	var keys []string
	for k := range r.entries {
		if inRange := k[1] >= string(from) && (len(to) == 0 || k[1] < string(to)); inRange && k[0] == bucket {
			keys = append(keys, k[1])
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		if !visit([]byte(key), r.entries[[2]string{bucket, key}]) {
			break
		}
	}
	return nil
}

func (r *peerRows) Names(int) ([]string, error) { return []string{"emptied", "notes"}, r.namesErr }
