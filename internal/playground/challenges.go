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
	// Start and Solution are links.
	Start    string `json:"start"`
	Solution string `json:"solution"`

	defect string
	// commands solve it on the cluster of the lab "failover", with seed 1, by the tick end.
	commands string
	end      int
}

// powerCut kills all nodes, and starts them again.
const powerCut = "20.kill.n1,25.kill.n2,30.kill.n3,50.restart.n1,55.restart.n2,60.restart.n3"

var challenges = []challenge{
	{
		Title: "Lose a write",
		Goal:  "Make the cluster forget a write that it has acknowledged. Kill, pause or isolate any nodes. We claim that you can't.",
		Hint:  "One node is not enough, because each write is on several. Kill all of them, and then restart them.",

		commands: powerCut, end: 110,
	},
	{
		Title: "Lose one with a defect",
		Goal:  "Now the nodes have the defect ack-before-fsync: they acknowledge a write before it is safe on disk. Lose a write.",
		Hint: "A write that is not on disk lives only while a node has power. Kill all nodes, and then restart them. " +
			"Luck decides how much a disk keeps, so you may need a second try.",

		defect: ackBeforeFsync, commands: powerCut, end: 110,
	},
	{
		Title: "Charge an order twice",
		Goal:  "Now the nodes have the defect no-dedup: a master doesn't recognize a call that it has already run. Charge an order twice.",
		Hint: "A client that gets no answer sends its call again, to another node. " +
			"Pause a node for three seconds, so that it sits on the first copy, and then resume it.",

		defect: noDedup, commands: "20.pause.n1,55.resume.n1", end: 80,
	},
}

// challengeOf returns the index of the challenge with a defect, or -1.
func challengeOf(defect string) int {
	return slices.IndexFunc(challenges, func(c challenge) bool { return c.defect == defect })
}

func (c challenge) solution(release string) Script {
	commands, _ := parseCommands(c.commands) // a test runs the solutions
	return Script{Release: release, Lab: "failover", Seed: 1, Defect: c.defect, commands: commands, end: c.end}
}

// challengesFor returns the challenges with their links. They start on the cluster of a script.
func challengesFor(s Script) []challenge {
	list := slices.Clone(challenges)
	for i, c := range list {
		list[i].Start = Script{Release: s.Release, Lab: s.Lab, Seed: s.Seed, Defect: c.defect}.Link()
		list[i].Solution = c.solution(s.Release).Link()
	}
	return list
}

// judge decides the challenge of a run. It must see each frame.
type judge struct {
	defect string
	// outage is set once a partition has lost its majority, and survived once the cluster has recovered from that.
	outage, survived bool
}

// verdict returns what the user has achieved by a frame; empty if nothing yet.
func (j *judge) verdict(f *frame) string {
	j.outage = j.outage || len(f.where(lacksMajority)) > 0
	j.survived = j.survived || (j.outage && len(f.where(lacksMaster)) == 0 && f.Waiting == 0)
	switch {
	case j.defect == ackBeforeFsync && f.Writes.Lost > 0:
		return fmt.Sprintf("You have lost %s. Without the defect, a node waits for fsync before it confirms a write, "+
			"so a power cut can take only writes that nobody was promised.", english.Count(f.Writes.Lost, "acknowledged write"))
	case j.defect == noDedup && f.Writes.Twice > 0:
		return fmt.Sprintf("You have charged %s twice. Without the defect, the master stores each request's ID with its result, "+
			"and answers a repeated call from that.", english.Count(f.Writes.Twice, "order"))
	case j.defect == "" && j.survived && len(f.Violated) == 0:
		return "You took away the majority, and still no write is lost. Calls waited instead, because a write is acknowledged " +
			"only when it is on the disks of a majority."
	}
	return ""
}
