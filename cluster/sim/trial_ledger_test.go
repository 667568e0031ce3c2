package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The contract of the ledger; see trial.proto.
var (
	ledgerPush   = actors.NewCommand[*trialpb.PushRequest, *trialpb.PushReply]("ledger", "Push")
	ledgerTake   = actors.NewCommand[*trialpb.TakeRequest, *trialpb.TakeReply]("ledger", "Take")
	ledgerTaken  = actors.NewCommand[*trialpb.TakeReply, *trialpb.Nothing]("ledger", "Taken")
	ledgerTold   = actors.NewCommand[*trialpb.Ledger, *trialpb.Nothing]("ledger", "Told")
	ledgerReturn = actors.NewCommand[*trialpb.ReturnRequest, *trialpb.Nothing]("ledger", "Return")
	ledgerAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Ledger]("ledger", "Audit")
	heard        = actors.NewBucket[*trialpb.Heard]("heard")
	returned     = actors.NewBucket[*trialpb.Heard]("returned")
	replies      = actors.NewBucket[*trialpb.Heard]("replies")
)

type ledgerTx = *actors.Tx[*trialpb.Ledger]

// ledger is a behavior that sends: to others, to itself, in chains. Each message comes back
// as a reply or as a rejection.
func ledger(options ...actors.Option) *actors.Behavior {
	return actors.Define("ledger", append(options,
		actors.On(ledgerPush, push), actors.On(ledgerTake, take), actors.On(ledgerReturn, takeBack),
		actors.On(ledgerTaken, onTaken), actors.On(ledgerTold, onTold),
		actors.Read(ledgerAudit, func(v actors.View[*trialpb.Ledger], _ *trialpb.Nothing) (*trialpb.Ledger, error) {
			return v.State, nil
		}),
	)...)
}

func push(tx ledgerTx, m *trialpb.PushRequest) (*trialpb.PushReply, error) {
	for i := range m.GetCount() {
		ledgerSend(tx, m.GetTo(), &trialpb.TakeRequest{
			Reject: m.GetRejectEach() > 0 && (i+1)%m.GetRejectEach() == 0, Hops: m.GetHops(), Via: m.GetVia(), Poison: m.GetPoison(),
		})
	}
	if m.GetAsk() {
		tx.State.Asked++
		ledgerAudit.Send(tx, m.GetTo(), &trialpb.Nothing{}, actors.ReplyTo(ledgerTold))
	}
	switch m.GetThen() {
	case "reject":
		return nil, actors.Reject("unwilling", "nothing of it counts")
	case "fail":
		return nil, errors.New("nothing of it counts")
	}
	return &trialpb.PushReply{Sent: tx.State.GetSent()[m.GetTo()]}, nil
}

// ledgerSend numbers a message and sends it.
func ledgerSend(tx ledgerTx, to string, m *trialpb.TakeRequest) {
	if tx.State.Sent == nil {
		tx.State.Sent = map[string]uint64{}
	}
	tx.State.Sent[to]++
	m.From = tx.Actor().Key
	m.Number = tx.State.GetSent()[to]
	ledgerTake.Send(tx, to, m, actors.ReplyTo(ledgerTaken), actors.CorrelationID(strconv.FormatUint(m.GetNumber(), 10)),
		actors.IfRejected(ledgerReturn, &trialpb.ReturnRequest{To: to, Number: m.GetNumber()}))
}

func take(tx ledgerTx, m *trialpb.TakeRequest) (*trialpb.TakeReply, error) {
	switch {
	case m.GetPoison() && m.GetNumber()%2 == 0:
		panic("poison")
	case m.GetPoison():
		return nil, errors.New("poison")
	case m.GetReject():
		return nil, actors.Reject("unwanted", "message %d of %s", m.GetNumber(), m.GetFrom())
	}
	s := tx.State
	from := m.GetFrom()
	if tx.From() != (actors.ActorID{Kind: "ledger", Key: from}) {
		s.Faults = append(s.Faults, fmt.Sprintf("message %d of %s comes from %s", m.GetNumber(), from, tx.From()))
	}
	if m.GetNumber() <= s.GetTaken()[from] {
		s.Faults = append(s.Faults, fmt.Sprintf("message %d of %s comes after %d", m.GetNumber(), from, s.GetTaken()[from]))
	}
	mark(tx, heard, from, m.GetNumber())
	if s.Taken == nil {
		s.Taken, s.Count = map[string]uint64{}, map[string]uint64{}
	}
	s.Taken[from] = m.GetNumber()
	s.Count[from]++
	if via := m.GetVia(); m.GetHops() > 0 && len(via) > 0 {
		ledgerSend(tx, via[0], &trialpb.TakeRequest{Hops: m.GetHops() - 1, Via: append(via[1:], via[0])})
	}
	return &trialpb.TakeReply{Number: m.GetNumber()}, nil
}

// onTaken gets the reply to a message.
func onTaken(tx ledgerTx, m *trialpb.TakeReply) (*trialpb.Nothing, error) {
	from := tx.From().Key
	if id := tx.CorrelationID(); id != strconv.FormatUint(m.GetNumber(), 10) {
		tx.State.Faults = append(tx.State.Faults,
			fmt.Sprintf("the reply of %s to message %d has the correlation ID %q", from, m.GetNumber(), id))
	}
	mark(tx, replies, from, m.GetNumber())
	if tx.State.Replied == nil {
		tx.State.Replied = map[string]uint64{}
	}
	tx.State.Replied[from]++
	return nil, nil
}

// onTold gets the answer to a query.
func onTold(tx ledgerTx, _ *trialpb.Ledger) (*trialpb.Nothing, error) {
	tx.State.Told++
	return nil, nil
}

// mark counts in a bucket what may arrive only once.
func mark(tx ledgerTx, b actors.Bucket[*trialpb.Heard], who string, number uint64) {
	key := who + "/" + actors.OrderedKey(number)
	before, found := b.Get(tx, key)
	if found {
		tx.State.Faults = append(tx.State.Faults, fmt.Sprintf("message %d with %s twice", number, who))
	}
	b.Put(tx, key, &trialpb.Heard{Times: before.GetTimes() + 1})
}

func takeBack(tx ledgerTx, m *trialpb.ReturnRequest) (*trialpb.Nothing, error) {
	mark(tx, returned, m.GetTo(), m.GetNumber())
	if tx.State.Returned == nil {
		tx.State.Returned = map[string]uint64{}
	}
	tx.State.Returned[m.GetTo()]++
	return nil, nil
}

// pushing is a client that makes ledgers send.
func pushing(c *Client) {
	for c.Running() {
		from := c.Pick("ledger", 6).Key
		m := &trialpb.PushRequest{To: c.Pick("ledger", 6).Key, Count: uint32(1 + c.rng.IntN(3)), Hops: uint32(c.rng.IntN(3))}
		for range 3 {
			m.Via = append(m.Via, c.Pick("ledger", 6).Key)
		}
		switch c.rng.IntN(12) {
		case 0, 1:
			m.RejectEach = uint32(1 + c.rng.IntN(3))
		case 2:
			m.To = from
		case 3:
			m.Then = "reject"
		case 4:
			m.Then = "fail"
		case 5:
			m.Poison = c.rng.IntN(20) == 0
		case 6:
			m.Ask = true
		}
		// The history has it, whatever comes of it.
		_, _ = ledgerPush.Call(c.Context(), c, from, m)
		c.Think()
	}
}

// ledgersAgree compares at the end what each ledger sent with what the others received and
// what was returned, without using the log.
func ledgersAgree(w *World) func(c *Client) error {
	return func(c *Client) error {
		all := map[string]*trialpb.Ledger{}
		for _, key := range w.actorsOf("ledger") {
			s, err := ledgerAudit.Call(context.Background(), c, key, &trialpb.Nothing{})
			if err != nil {
				return fmt.Errorf("ledger %s: %w", key, err)
			}
			all[key] = s
		}
		for _, from := range slices.Sorted(maps.Keys(all)) {
			s := all[from]
			if len(s.GetFaults()) > 0 {
				return fmt.Errorf("ledger %s reports: %v", from, s.GetFaults())
			}
			if s.GetAsked() != s.GetTold() {
				return fmt.Errorf("ledger %s sent %d queries and got %d answers", from, s.GetAsked(), s.GetTold())
			}
			for _, to := range slices.Sorted(maps.Keys(s.GetSent())) {
				took := all[to].GetCount()[from]
				replied := s.GetReplied()[to]
				back := s.GetReturned()[to]
				if s.GetSent()[to] != took+back || took != replied {
					return fmt.Errorf("ledger %s sent %d messages to %s, which took %d; %d replies and %d rejections came back",
						from, s.GetSent()[to], to, took, replied, back)
				}
			}
		}
		return nil
	}
}

// actorsOf returns the keys of all actors of a kind with committed turns.
func (w *World) actorsOf(kind string) []string {
	var keys []string
	for _, id := range w.committed.Actors() {
		if id.Kind == kind {
			keys = append(keys, id.Key)
		}
	}
	return keys
}
