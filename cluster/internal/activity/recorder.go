// Package activity keeps what a node has done: its load during the last day, and the turns of its recent releases. Both have a
// fixed size, and survive restarts in a file. A [Reader] adds up the records of all nodes.
package activity

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	fileName = "activity.json"
	// savePeriod is how much a crash can lose. Failed turns are saved with their step, because a bad release often ends with a kill.
	savePeriod = time.Minute
	// releasesMax and deploysMax limit a node's record.
	releasesMax, deploysMax = 10, 100
)

// Config describes the node of a [Recorder].
type Config struct {
	// Dir is empty for a record that is only in memory.
	Dir           string
	Node, Release string
	// Checksum identifies the executable.
	Checksum string
	// Source and Platform are the fields of [apitypes.Deploy].
	Source, Platform string
	// Calls and Turns return the counts since the node started.
	Calls, Turns func() []apitypes.CallStats
	Logger       *slog.Logger
}

// record is the content of the file. Other nodes get one of its parts, with the deploys.
type record struct {
	// Deploys has each start with another release or executable, oldest first.
	Deploys []apitypes.Deploy `json:"deploys"`
	// Turns is indexed by release.
	Turns map[string]byMethod `json:"turns,omitempty"`
	Load  timeSeries          `json:"load,omitzero"`
}

// byMethod is indexed by KIND.METHOD.
type byMethod map[string]Counts

func byMethodOf(list []apitypes.CallStats) byMethod {
	all := byMethod{}
	for i := range list {
		all[list[i].Kind+"."+list[i].Method] = CountsOf(&list[i])
	}
	return all
}

func (all byMethod) plus(other byMethod) byMethod {
	sum := byMethod{}
	maps.Copy(sum, all)
	for name, c := range other {
		sum[name] = sum[name].plus(c)
	}
	return sum
}

func (all byMethod) since(before byMethod) byMethod {
	gained := byMethod{}
	for name, c := range all {
		if c.Total() > before[name].Total() {
			gained[name] = c.Since(before[name])
		}
	}
	return gained
}

func (all byMethod) sum() (sum Counts) {
	for _, c := range all {
		sum = sum.plus(c)
	}
	return sum
}

// Recorder keeps the record of one node. Its methods are safe for concurrent use.
type Recorder struct {
	cfg Config

	mu sync.Mutex
	// record lacks the turns of this process. calls and turns are the counts of the last step.
	record       record
	calls, turns byMethod
	problems     problems
}

// Open continues the record in a directory. It is not worth stopping a node for, so errors only go to the log.
func Open(cfg Config, now time.Time) *Recorder {
	r := &Recorder{cfg: cfg}
	if err := r.read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.record = record{}
		cfg.Logger.Warn("cannot read the history of the load; starting a new one", "file", fileName, "error", err)
	}
	deploys := r.record.Deploys
	if len(deploys) == 0 || deploys[len(deploys)-1].Release != cfg.Release || deploys[len(deploys)-1].Checksum != cfg.Checksum {
		deploys = append(deploys, apitypes.Deploy{
			Time: now.UTC().Truncate(time.Millisecond), Release: cfg.Release,
			Checksum: cfg.Checksum, Source: cfg.Source, Platform: cfg.Platform,
		})
	}
	r.record.Deploys = deploys[max(0, len(deploys)-deploysMax):]
	recent := map[string]byMethod{}
	for _, d := range slices.Backward(r.record.Deploys) {
		if len(recent) < releasesMax {
			recent[d.Release] = r.record.Turns[d.Release]
		}
	}
	r.record.Turns = recent
	return r
}

func (r *Recorder) read() error {
	if r.cfg.Dir == "" {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(r.cfg.Dir, fileName))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &r.record)
}

// Run records until the context ends. An idle node writes its file only once.
func (r *Recorder) Run(ctx context.Context) {
	r.save()
	saved := time.Now()
	changed := false
	for stopping := false; !stopping; {
		start := time.Now().Truncate(fineStep)
		stopping = sched.Sleep(ctx, time.Until(start.Add(fineStep))) != nil
		active, failed := r.step(start)
		changed = changed || active
		if changed && (stopping || failed || time.Since(saved) >= savePeriod) {
			r.save()
			saved = time.Now()
			changed = false
		}
	}
}

// step records what has happened in the step with this start, and reports whether anything has, and whether turns have failed.
func (r *Recorder) step(start time.Time) (active, failed bool) {
	calls := byMethodOf(r.cfg.Calls())
	turns := byMethodOf(r.cfg.Turns())
	r.mu.Lock()
	defer r.mu.Unlock()
	newCalls := calls.since(r.calls)
	newTurns := turns.since(r.turns)
	r.calls, r.turns = calls, turns
	r.problems = r.problems.next(newCalls, newTurns)
	if len(newCalls)+len(newTurns) == 0 {
		return false, false
	}
	failures := newTurns.sum().Failed
	r.record.Load = r.record.Load.plus(seriesOf(start, newCalls.sum(), failures), start)
	return true, failures > 0
}

// loadPart returns the record without the turns. The result never changes.
func (r *Recorder) loadPart() record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return record{Deploys: r.record.Deploys, Load: r.record.Load}
}

// turnsPart returns the record with the turns of this process, and without the load. Only Open writes the fields that it reads.
func (r *Recorder) turnsPart() record {
	turns := maps.Clone(r.record.Turns)
	turns[r.cfg.Release] = turns[r.cfg.Release].plus(byMethodOf(r.cfg.Turns()))
	return record{Deploys: r.record.Deploys, Turns: turns}
}

func (r *Recorder) save() {
	if r.cfg.Dir == "" {
		return
	}
	whole := r.turnsPart()
	whole.Load = r.loadPart().Load
	text, err := json.Marshal(whole)
	if err == nil {
		err = files.Replace(filepath.Join(r.cfg.Dir, fileName), text, 0o600)
	}
	if err != nil {
		r.cfg.Logger.Warn("cannot save the history of the load", "file", fileName, "error", err)
	}
}
