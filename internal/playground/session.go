package playground

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

const (
	// RequestMax limits the size of a request.
	RequestMax = 2 * linkMax
	// stepsMax limits the ticks that one request simulates, so that the page can show its progress on a long way.
	stepsMax = 20
	// sentencesShown limits the sentences of a reply to the newest.
	sentencesShown = 30
)

// request asks for the frame of a link at a tick.
type request struct {
	// Link is empty for the session's first script.
	Link string `json:"link"`
	Tick int    `json:"tick"`
	// Do is a command to give at the tick, such as "kill.n2". The reply then shows the next tick.
	Do string `json:"do"`
	// Solve replaces the link by a solution of its challenge, on the same cluster.
	Solve bool `json:"solve"`
}

// reply has an Error, or else all fields from Link on.
type reply struct {
	Error string `json:"error,omitempty"`
	// Command replays a link that was refused because it is from another release.
	Command string `json:"command,omitempty"`
	// Link is the script with the request's command, up to End.
	Link string `json:"link"`
	End  int    `json:"end"`
	// Shown is the link that ends with Frame.
	Shown string `json:"shown"`
	// Frame is from before the requested tick if the run is over, or needs further requests to get there.
	Frame     *frame     `json:"frame"`
	Sentences []sentence `json:"sentences"`
	// Differs is set if the run does not have the trace that the link names.
	Differs    bool        `json:"differs"`
	Challenges []challenge `json:"challenges"`
	Challenge  int         `json:"challenge"`
	NodesMax   int         `json:"nodes_max"`
	Replicas   int         `json:"replicas"`
}

// Session answers the requests of one page. It keeps one run, so a second page with another script makes it start over.
// Its methods may be called from any goroutine.
type Session struct {
	first Script

	mu     sync.Mutex
	run    *run
	closed bool
}

// NewSession returns a session that accepts the links of its first script's release.
func NewSession(first Script) *Session { return &Session{first: first} }

// Close ends the session's simulation.
func (s *Session) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.discard()
}

func (s *Session) discard() {
	if s.run != nil {
		s.run.stop(abandon)
		s.run = nil
	}
}

// Answer takes a request and returns the reply, both as JSON.
func (s *Session) Answer(text []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var q request
	a := reply{Error: "the request is invalid"}
	if len(text) <= RequestMax && json.Unmarshal(text, &q) == nil {
		var err error
		a, err = s.answer(q)
		if err != nil {
			a = reply{Error: err.Error()}
		}
		if other, is := errors.AsType[*OtherReleaseError](err); is {
			a.Command = other.Command
		}
	}
	text, _ = json.Marshal(a) // it has only text and whole numbers
	return text
}

func (s *Session) answer(q request) (a reply, err error) {
	if s.closed {
		return a, errors.New("the lab has ended")
	}
	script := s.first
	if q.Link != "" {
		script, err = ParseLink(q.Link, s.first.Release)
	}
	tick := min(max(q.Tick, 0), ticksMax)
	if err == nil && q.Do != "" {
		script, err = script.with(tick, q.Do)
		tick++
	}
	if err == nil && q.Solve {
		script, err = s.solve(script)
	}
	if err != nil {
		return a, err
	}
	r := s.advance(script, tick)
	if r.failure != "" && tick > r.head() {
		return a, fmt.Errorf("the simulation stopped: %s", r.failure)
	}
	f := &r.frames[min(tick, r.head())]
	if script.end <= r.head() {
		a.Differs = script.trace != "" && script.trace != r.frames[script.end].Trace
		script.end = max(script.end, f.Tick)
		script.trace = r.frames[script.end].Trace
	}
	a.Link = script.Link()
	a.Shown = script.until(f).Link()
	a.Replicas = script.cluster().Replicas
	a.End, a.Frame, a.NodesMax = script.end, f, nodesMax
	a.Sentences = r.sentences[max(0, f.sentences-sentencesShown):f.sentences]
	a.Challenges = challengesFor(script)
	a.Challenge = challengeOf(script.Defect)
	return a, nil
}

// solve returns a script that wins the challenge of another, on its cluster. Luck decides that, so it tries several.
func (s *Session) solve(script Script) (Script, error) {
	for try := range triesMax {
		candidate := attemptAt(script, try)
		r := s.advance(candidate, 0)
		for r.head() < candidate.end && !r.over() {
			r.step()
		}
		if r.failure == "" && r.frames[min(candidate.end, r.head())].Verdict != "" {
			candidate.end = min(candidate.end, r.head())
			return candidate, nil
		}
	}
	return script, fmt.Errorf("the hint has failed in %d tries on this cluster; try another lab or seed", triesMax)
}

// advance returns the run of a script, and brings it nearer to a tick.
func (s *Session) advance(script Script, tick int) *run {
	if s.run != nil && !s.run.script.agrees(script, s.run.head()) {
		s.discard()
	}
	if s.run == nil {
		s.run = start(script)
	}
	r := s.run
	r.script = script
	for steps := 0; steps < stepsMax && r.head() < tick && !r.over(); steps++ {
		r.step()
	}
	return r
}
