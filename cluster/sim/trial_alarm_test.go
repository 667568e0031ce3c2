package sim

import (
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The contract of the alarm; see trial.proto.
var (
	alarmSet    = actors.NewCommand[*trialpb.SetRequest, *trialpb.SetReply]("alarm", "Set")
	alarmCancel = actors.NewCommand[*trialpb.CancelRequest, *trialpb.CancelReply]("alarm", "Cancel")
	alarmRing   = actors.NewCommand[*trialpb.RingRequest, *trialpb.Nothing]("alarm", "Ring")
	alarmAudit  = actors.NewQuery[*trialpb.Nothing, *trialpb.Alarm]("alarm", "Audit")
)

type alarmTx = *actors.Tx[*trialpb.Alarm]

// alarm is a behavior that sets, replaces and cancels timers, and records which of them may
// ring. The audit of the log checks when they ring: a state that depends on the clock could
// not be checked.
func alarm(options ...actors.Option) *actors.Behavior {
	return actors.Define("alarm", append(options,
		actors.On(alarmSet, func(tx alarmTx, m *trialpb.SetRequest) (*trialpb.SetReply, error) {
			return &trialpb.SetReply{Generation: setAlarm(tx, m)}, nil
		}),
		actors.On(alarmCancel, cancelAlarm), actors.On(alarmRing, ringAlarm),
		actors.Read(alarmAudit, func(v actors.View[*trialpb.Alarm], _ *trialpb.Nothing) (*trialpb.Alarm, error) {
			return v.State, nil
		}),
	)...)
}

func setAlarm(tx alarmTx, m *trialpb.SetRequest) uint64 {
	s := tx.State
	if s.Set == nil {
		s.Set = map[string]uint64{}
	}
	if s.Loose == nil {
		s.Loose = map[string]bool{}
	}
	s.Generations++
	s.Set[m.GetName()] = s.GetGenerations()
	delete(s.Loose, m.GetName())
	if m.GetThen() == "reject" || m.GetThen() == "fail" || m.GetThen() == "panic" {
		s.Loose[m.GetName()] = true
	}
	options := []actors.SendOption{actors.Named(m.GetName())}
	if m.GetInMs() > 0 || m.GetEveryMs() == 0 {
		options = append(options, actors.In(time.Duration(m.GetInMs())*time.Millisecond))
	}
	if m.GetEveryMs() > 0 {
		policy := []actors.DowntimePolicy{actors.FireOnce, actors.Skip, actors.All}[m.GetPolicy()%3]
		options = append(options, actors.Every(time.Duration(m.GetEveryMs())*time.Millisecond), actors.OnDowntime(policy))
	}
	alarmRing.Send(tx, tx.Actor().Key, &trialpb.RingRequest{
		Name: m.GetName(), Generation: s.GetGenerations(), Periodic: m.GetEveryMs() > 0, Then: m.GetThen(),
	}, options...)
	return s.GetGenerations()
}

func cancelAlarm(tx alarmTx, m *trialpb.CancelRequest) (*trialpb.CancelReply, error) {
	s := tx.State
	was := tx.Cancel(m.GetName())
	if _, known := s.GetSet()[m.GetName()]; known != was && !s.GetLoose()[m.GetName()] {
		s.Faults = append(s.Faults, fmt.Sprintf("timer %s: known %v, set %v", m.GetName(), known, was))
	}
	loose := s.GetLoose()[m.GetName()]
	delete(s.Set, m.GetName())
	delete(s.Loose, m.GetName())
	if m.GetDelete() {
		tx.Delete()
	}
	return &trialpb.CancelReply{WasSet: was && !loose}, nil
}

func ringAlarm(tx alarmTx, m *trialpb.RingRequest) (*trialpb.Nothing, error) {
	switch m.GetThen() {
	case "reject":
		return nil, actors.Reject("hush", "not now")
	case "fail":
		return nil, errors.New("it cannot ring")
	case "panic":
		panic("it cannot ring")
	}
	s := tx.State
	if s.GetSet()[m.GetName()] != m.GetGeneration() {
		s.Faults = append(s.Faults,
			fmt.Sprintf("timer %s of generation %d rang; set is %d", m.GetName(), m.GetGeneration(), s.GetSet()[m.GetName()]))
		return nil, nil
	}
	if s.Rang == nil {
		s.Rang = map[uint64]uint64{}
	}
	s.Rang[m.GetGeneration()]++
	if !m.GetPeriodic() {
		if s.GetRang()[m.GetGeneration()] > 1 {
			s.Faults = append(s.Faults,
				fmt.Sprintf("timer %s of generation %d rang %d times", m.GetName(), m.GetGeneration(), s.GetRang()[m.GetGeneration()]))
		}
		delete(s.Set, m.GetName())
	}
	switch m.GetThen() {
	case "again":
		setAlarm(tx, &trialpb.SetRequest{Name: m.GetName(), InMs: 30})
	case "delete":
		tx.Delete()
	case "cancel":
		tx.Cancel(m.GetName())
		delete(s.Set, m.GetName())
	}
	return nil, nil
}

// ringing is a client that sets and cancels timers.
func ringing(c *Client) {
	for c.Running() {
		key := c.Pick("alarm", 6).Key
		name := fmt.Sprintf("t%d", c.rng.IntN(3))
		if c.rng.IntN(4) == 0 {
			// The history has it, whatever comes of it.
			_, _ = alarmCancel.Call(c.Context(), c, key, &trialpb.CancelRequest{Name: name, Delete: c.rng.IntN(8) == 0})
			c.Think()
			continue
		}
		m := &trialpb.SetRequest{Name: name, InMs: uint32(c.rng.IntN(3000))}
		switch c.rng.IntN(12) {
		case 0, 1:
			m.EveryMs = uint32(50 + c.rng.IntN(2000))
			m.Policy = uint32(c.rng.IntN(3))
			if m.GetPolicy() == 2 {
				m.EveryMs += 3000 // it may have to make up for ten minutes
			}
			if c.rng.IntN(2) == 0 {
				m.Then = "cancel"
			}
		case 2:
			m.Then = "again"
		case 3:
			m.Then = []string{"reject", "delete"}[c.rng.IntN(2)]
		case 4:
			m.InMs = 0
		case 5:
			if c.rng.IntN(10) == 0 {
				m.Then = []string{"fail", "panic"}[c.rng.IntN(2)]
			}
		}
		_, _ = alarmSet.Call(c.Context(), c, key, m)
		c.Think()
	}
}

// alarmsRang asks every alarm for errors.
func alarmsRang(w *World) func(c *Client) error {
	return func(c *Client) error {
		for _, key := range w.actorsOf("alarm") {
			s, err := alarmAudit.Call(c.Context(), c, key, &trialpb.Nothing{})
			if err != nil {
				return fmt.Errorf("alarm %s: %w", key, err)
			}
			if len(s.GetFaults()) > 0 {
				return fmt.Errorf("alarm %s reports: %v", key, s.GetFaults())
			}
		}
		return nil
	}
}
