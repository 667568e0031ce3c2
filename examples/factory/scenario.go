package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/factory/factorypb"
)

// breakdowns opens lines with glue, which need their plant, and jams the machines of other lines, which need one reset.
var breakdowns = scenario.Scenario{Name: "breakdowns", New: func(env scenario.Env) scenario.Run {
	s := &shift{prefix: env.Prefix}
	return scenario.Run{
		Workloads:  []scenario.Workload{{Name: "glue", Step: s.useGlue}, {Name: "jams", Step: s.jam}},
		Invariants: []scenario.Invariant{{Name: "every machine works again", Check: s.repaired}},
	}
}}

// shift is the state of one run.
type shift struct {
	prefix string
	opened int
	// acknowledged are the breakdowns that have certainly happened.
	acknowledged []breakdown
}

// breakdown is what the plant and the line with this key must have counted in the end.
type breakdown struct {
	key                 string
	escalations, resets int32
}

func (s *shift) open(c scenario.Client, material string) (key string, err error) {
	c.Sleep(500 * time.Millisecond)
	s.opened++
	key = fmt.Sprint(s.prefix, s.opened)
	_, err = pb.PlantOpenCommand.Call(c.Context(), c, key, &pb.Job{Line: key, Material: material})
	return key, err
}

func (s *shift) useGlue(c scenario.Client) error {
	key, err := s.open(c, glue)
	if err == nil {
		s.acknowledged = append(s.acknowledged, breakdown{key: key, escalations: 1})
	}
	return err
}

func (s *shift) jam(c scenario.Client) error {
	key, err := s.open(c, steel)
	if err != nil {
		return err
	}
	works := func(m *pb.Machine) bool { return m.Parts > 0 }
	if _, err := pb.MachineStatusQuery.WaitUntil(c.Context(), c, key, &pb.Empty{}, works); err != nil {
		return err
	}
	if _, err := pb.MachineJamCommand.Call(c.Context(), c, key, &pb.Empty{}); err != nil {
		return err
	}
	s.acknowledged = append(s.acknowledged, breakdown{key: key, resets: 1})
	return nil
}

func (s *shift) repaired(c scenario.Client) error {
	for _, want := range s.acknowledged {
		p, plantErr := pb.PlantStatusQuery.Call(c.Context(), c, want.key, &pb.Empty{})
		l, lineErr := pb.LineStatusQuery.Call(c.Context(), c, want.key, &pb.Empty{})
		m, machineErr := pb.MachineStatusQuery.Call(c.Context(), c, want.key, &pb.Empty{})
		if err := errors.Join(plantErr, lineErr, machineErr); err != nil {
			return err
		}
		if got := (breakdown{want.key, p.Escalations, l.Resets}); got != want || m.Jammed || m.Parts != 1 {
			err := fmt.Errorf("got %+v and the machine {%v}, want %+v and one part", got, m, want)
			return scenario.Involving(err, actors.ActorID{Kind: pb.LineActorKind, Key: want.key})
		}
	}
	return nil
}
