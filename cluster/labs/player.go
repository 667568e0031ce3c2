package labs

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Player replays a recording to the dashboard. It is an [http.Handler]. Its methods may be
// called from any goroutine.
type Player struct {
	lab       *Lab
	seed      uint64
	recording *Recording
	pages     http.Handler
	// onStep is called with each step when it is reached for the first time.
	onStep func(Step)

	mu sync.Mutex
	// at is the position at the moment since; speed 0 means paused.
	at    time.Duration
	since time.Time
	speed float64
}

// NewPlayer returns a player at the beginning of a recording. pages serves the dashboard's
// files.
func NewPlayer(l *Lab, seed uint64, r *Recording, pages http.Handler, onStep func(Step)) *Player {
	p := &Player{lab: l, seed: seed, recording: r, pages: pages, onStep: onStep, since: time.Now(), speed: 1}
	p.at = r.Frames[0].At
	return p
}

// position returns the present position, and whether the playback is paused.
func (p *Player) position() (at time.Duration, paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.positionLocked()
}

func (p *Player) positionLocked() (at time.Duration, paused bool) {
	at = p.at + time.Duration(float64(time.Since(p.since))*p.speed)
	end := p.recording.Frames[len(p.recording.Frames)-1].At
	return min(at, end), p.speed == 0
}

// control changes the playback: "pause", "continue" or "restart".
func (p *Player) control(do string, speed float64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at, _ = p.positionLocked()
	p.since = time.Now()
	switch do {
	case "pause":
		p.speed = 0
	case "continue":
		p.speed = speed
	case "restart":
		p.at, p.speed = p.recording.Frames[0].At, speed
	default:
		return false
	}
	return true
}

// Tell reports the steps as they are reached, until the end of the recording or until done
// is closed.
func (p *Player) Tell(done <-chan struct{}) {
	for next := 0; next < len(p.recording.Steps); {
		if at, _ := p.position(); at >= p.recording.Steps[next].At {
			p.onStep(p.recording.Steps[next])
			next++
			continue
		}
		if !p.pause(done) {
			return
		}
	}
}

// pause waits for the next frame; false: done was closed.
func (p *Player) pause(done <-chan struct{}) bool {
	timer := time.NewTimer(frameTime)
	defer timer.Stop()
	select {
	case <-done:
		return false
	case <-timer.C:
		return true
	}
}

// ServeHTTP serves the dashboard, its stream and the controls.
func (p *Player) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path == "/v1/dashboard/watch":
		p.watch(w, r)
	case r.URL.Path == "/v1/lab" && r.Method == http.MethodPost:
		speed, err := strconv.ParseFloat(r.FormValue("speed"), 64)
		if err != nil || speed <= 0 || speed > 10 {
			speed = 1
		}
		if !sameOrigin(r) || !p.control(r.FormValue("do"), speed) {
			problem(w, http.StatusBadRequest, "invalid", "use do=pause, continue or restart, from the lab's own page")
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintln(w, "{}")
	case strings.HasPrefix(r.URL.Path, "/v1/"):
		problem(w, http.StatusNotFound, "not_found", "a lab is a recording; start a real cluster with 'ringmaster dev' for this")
	default:
		p.pages.ServeHTTP(w, r)
	}
}

func problem(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"code":%q,"message":%q}`+"\n", code, message)
}

// sameOrigin rejects requests that another site's page sends.
func sameOrigin(r *http.Request) bool { return http.NewCrossOriginProtection().Check(r) == nil }

// view is a snapshot with the lab's story so far.
type view struct {
	overview.Snapshot

	Lab story `json:"lab"`
}

type story struct {
	Name   string      `json:"name"`
	Title  string      `json:"title"`
	Seed   uint64      `json:"seed"`
	Steps  []storyStep `json:"steps"`
	Paused bool        `json:"paused"`
}

type storyStep struct {
	Millis int64  `json:"at_ms"`
	Text   string `json:"text"`
}

// view returns the snapshot of a position.
func (p *Player) view(at time.Duration, paused bool) *view {
	frames := p.recording.Frames
	i := 0
	for i+1 < len(frames) && frames[i+1].At <= at {
		i++
	}
	v := &view{
		Snapshot: frames[i].Snapshot, Lab: story{Name: p.lab.Name, Title: p.lab.Title, Seed: p.seed, Steps: []storyStep{}, Paused: paused},
	}
	v.Seq = uint64(i + 1)
	for _, f := range frames[:i+1] {
		v.LoadHistory = append(v.LoadHistory, *f.Snapshot.Load)
	}
	for _, s := range p.recording.Steps {
		if s.At <= at {
			v.Lab.Steps = append(v.Lab.Steps, storyStep{s.At.Milliseconds(), s.Text})
		}
	}
	return v
}

// watch streams one snapshot per frame. The clusters are small, so differences are not worth
// their code.
func (p *Player) watch(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	out := http.NewResponseController(w)
	for last := ""; ; {
		at, paused := p.position()
		text, err := apitypes.JSONText(p.view(at, paused))
		if err != nil {
			return
		}
		event := "event: snapshot\ndata: " + string(text) + "\n\n"
		if event == last {
			event = ": alive\n\n"
		} else {
			last = event
		}
		if _, err := fmt.Fprint(w, event); err != nil || out.Flush() != nil || !p.pause(r.Context().Done()) {
			return
		}
	}
}
