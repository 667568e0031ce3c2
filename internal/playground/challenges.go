package playground

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/english"
)

// The planted defects that a script may name.
const (
	ackBeforeFsync = "ack-before-fsync"
	noDedup        = "no-dedup"
)

// challenge tells a visitor what to try. The script's defect selects it.
type challenge struct {
	Title string `json:"title"`
	Goal  string `json:"goal"`
	Hint  string `json:"hint"`
	// Start is a link.
	Start string `json:"start"`

	defect string
	// oneCopyHint, if set, replaces Hint on a cluster whose partitions have no slaves.
	oneCopyHint string
}

var challenges = []challenge{
	{
		Title: "Lose a write",
		Goal:  "Make the cluster forget a write that it has acknowledged. Kill, pause or isolate any nodes. We claim that you can't.",
		Hint:  "One node is not enough, because each write is on several. Kill all of them, and then restart them.",

		oneCopyHint: "In this lab, each write is on only one node. Kill any node, and then restart it.",
	},
	{
		Title: "Lose one with a defect",
		Goal:  "Now the nodes have the defect ack-before-fsync: they acknowledge a write before it is safe on disk. Lose a write.",
		Hint: "A write that is not on disk lives only while a node has power. Kill all nodes, and then restart them. " +
			"Luck decides how much a disk keeps, so you may need a second try. " +
			"If you have restarted a single node before, press \"Start again\" first.",

		defect: ackBeforeFsync,
	},
	{
		Title: "Charge an order twice",
		Goal:  "Now the nodes have the defect no-dedup: a master doesn't recognize a call that it has already run. Charge an order twice.",
		Hint: "A client that gets no answer sends its call again, often to another node. " +
			"Pause a node for three seconds, so that it sits on the first copy, and then resume it.",

		defect: noDedup,
	},
}

// challengeOf returns the index of the challenge with a defect, or -1.
func challengeOf(defect string) int {
	return slices.IndexFunc(challenges, func(c challenge) bool { return c.defect == defect })
}

// challengesFor returns the challenges for the cluster of a script.
func challengesFor(s Script) []challenge {
	list := slices.Clone(challenges)
	for i, c := range list {
		list[i].Start = Script{Release: s.Release, Lab: s.Lab, Seed: s.Seed, Defect: c.defect}.Link()
		if c.oneCopyHint != "" && s.cluster().Replicas == 1 {
			list[i].Hint = c.oneCopyHint
		}
	}
	return list
}

// triesMax limits the search for a solution, in which each try simulates up to half a minute.
const triesMax = 12

// attemptAt returns a script that follows the hint of another's challenge, on its cluster. Each try has its own timing.
func attemptAt(s Script, try int) Script {
	// The pauses are in ticks, and long enough for a visitor to follow.
	const (
		first    = 20
		between  = 5
		down     = 15
		frozen   = 35
		recovery = 45
	)
	s.commands, s.trace = nil, ""
	tick := first + try
	give := func(verb string, node, pause int) {
		s.commands = append(s.commands, command{tick: tick, verb: verb, node: node})
		tick += pause
	}
	cfg := s.cluster()
	if s.Defect == noDedup {
		give(pause, try%cfg.Nodes, frozen)
		give(resume, try%cfg.Nodes, 0)
		s.end = tick + recovery/2
		return s
	}
	victims, rounds := cfg.Nodes, 1
	switch {
	case s.Defect == ackBeforeFsync:
		rounds += try % 3 // the seed decides the luck of the first power cut, whatever its timing
	case cfg.Replicas == 1:
		victims = 1
	}
	for range rounds {
		for node := range victims {
			give(kill, node, between)
		}
		tick += down
		for node := range victims {
			give(restart, node, between)
		}
		tick += recovery
	}
	s.end = tick
	return s
}

// judge decides the challenge of a run. It must see each frame.
type judge struct {
	defect   string
	replicas int
	// outage is set once calls have waited for a majority, and survived once the cluster has recovered from that.
	outage, survived bool
}

// verdict returns what the user has achieved by a frame; empty if nothing yet.
func (j *judge) verdict(f *frame) string {
	j.outage = j.outage || (len(f.where(lacksMajority)) > 0 && f.Waiting > 0)
	j.survived = j.survived || (j.outage && f.works())
	held := j.defect == "" && j.survived && len(f.Violated) == 0
	switch {
	case j.defect == ackBeforeFsync && f.Writes.Lost > 0:
		return fmt.Sprintf("You have lost %s. Without the defect, a node waits for fsync before it confirms a write, "+
			"so a power cut can take only writes that nobody was promised.", english.Count(f.Writes.Lost, "acknowledged write"))
	case j.defect == noDedup && f.Writes.Twice > 0:
		return fmt.Sprintf("You have charged %s twice. Without the defect, the master stores each request's ID with its result, "+
			"and answers a repeated call from that.", english.Count(f.Writes.Twice, "order"))
	case held && j.replicas == 1:
		return "You took away a partition's only copy, and still no write is lost. Calls waited instead, and a write is acknowledged " +
			"only when it is on disk."
	case held:
		return "You took away the majority, and still no write is lost. Calls waited instead, because a write is acknowledged " +
			"only when it is on the disks of a majority."
	}
	return ""
}

// freshStart returns why a frame calls for a new run; empty if it doesn't.
func freshStart(f *frame) string {
	emptied := english.List(f.names(isEmptied), nodesMax)
	switch {
	case f.Verdict != "":
		return ""
	case len(f.ruined) > 0:
		return ruinCause + " So the checker can't see which writes are lost."
	case f.Last:
		return "This run has ended."
	case emptied != "":
		return fmt.Sprintf("The defect has cost %s all data. After that, the hint seldom works.", emptied)
	}
	return ""
}
