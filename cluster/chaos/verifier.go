package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// verifier checks the histories of finished actors, one at a time, while the run continues.
type verifier struct {
	behaviors []*actors.Behavior
	queue     chan *subject
	done      sync.WaitGroup

	mu sync.Mutex
	// actors and operations count what was checked.
	actors, operations int
	violations         []string
	// undecided describes the first violationsMax histories whose check timed out; open counts all
	// such histories.
	undecided []string
	open      int
	// timedOut maps each kind to one of these descriptions.
	timedOut map[string]string
	// checked names the invariants that workloads have checked.
	checked  []string
	pictures []picture
	// excerpts are parts of the histories that are not linearizable. longest is the duration of
	// the slowest call in the other histories, and waited the excerpt around that call.
	excerpts []Excerpt
	longest  time.Duration
	waited   Excerpt
	tell     func(kind, text string)
}

// picture is a history that is not linearizable.
type picture struct {
	name    string
	verdict consistency.Verdict
}

// picturesMax and violationsMax limit what is kept: further ones add no information.
const (
	picturesMax   = 3
	violationsMax = 50
)

func newVerifier(behaviors []*actors.Behavior, tell func(kind, text string)) *verifier {
	// A full queue blocks callers, so that the memory stays limited.
	j := &verifier{behaviors: behaviors, queue: make(chan *subject, 64), timedOut: map[string]string{}, tell: tell}
	j.done.Go(func() {
		for s := range j.queue {
			j.look(s)
		}
	})
	return j
}

// end waits until all queued actors are checked.
func (v *verifier) end() {
	close(v.queue)
	v.done.Wait()
}

func (v *verifier) look(s *subject) {
	if len(s.ops) == 0 {
		return
	}
	// Each actor gets a new checker: its cache would not help the next one, and would grow.
	verdict, err := consistency.NewChecker(v.behaviors...).Check(s.ops)
	answered := 0
	for _, op := range s.ops {
		if op.Outcome == consistency.Acked && !verdict.Undecided {
			answered++
		}
	}
	v.count(1, answered)
	switch {
	case err != nil:
		v.violate("%s: %v", s.id, err)
	case verdict.Undecided:
		v.recordTimeout(s.id.Kind, fmt.Sprintf("%s: checking %d operations timed out", s.id, len(s.ops)))
	case verdict.OK:
		v.remember(s.ops)
	default:
		v.unexplained(s, verdict)
	}
}

// count adds to the numbers of checked actors and operations.
func (v *verifier) count(histories, operations int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.actors += histories
	v.operations += operations
}

// countInvariant records that a workload has checked an invariant.
func (v *verifier) countInvariant(name string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.checked = append(v.checked, name)
}

// held returns the invariants of the workloads that held. Steps check the same rules as they go, without
// naming them, so none counts after a violation.
func (v *verifier) held() []string {
	if len(v.violations) > 0 {
		return nil
	}
	return v.checked
}

// remember keeps an excerpt around the slowest call.
func (v *verifier) remember(ops []*consistency.Op) {
	took := func(op *consistency.Op) time.Duration { return time.Duration(op.ReturnTime - op.CallTime) }
	slowest := slices.MaxFunc(ops, func(a, b *consistency.Op) int { return cmp.Compare(took(a), took(b)) })
	v.mu.Lock()
	defer v.mu.Unlock()
	if took(slowest) > v.longest {
		v.longest = took(slowest)
		v.waited = excerpt(ops, slowest, nil,
			"The slowest call, and other calls to the same actor at that time. All answers are consistent")
	}
}

// unexplained reports a history that is not linearizable.
func (v *verifier) unexplained(s *subject, verdict consistency.Verdict) {
	last, stuck := verdict.Stuck(s.ops)
	v.mu.Lock()
	if len(v.pictures) < picturesMax {
		v.pictures = append(v.pictures, picture{s.id.String(), verdict})
		if len(stuck) > 0 {
			v.excerpts = append(v.excerpts, excerpt(s.ops, stuck[0], stuck, "No order of these calls explains every answer"))
		}
	}
	v.mu.Unlock()
	text := []string{fmt.Sprintf("%s is not linearizable: no order of its operations explains the answers", s.id)}
	if last != nil {
		text = append(text, "the longest valid order ends with: "+last.String())
	}
	for _, op := range stuck {
		text = append(text, "no valid position for: "+op.String())
	}
	v.violate("%s", strings.Join(text, "\n    "))
}

// recordTimeout records a check that timed out.
func (v *verifier) recordTimeout(kind, text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.open++
	v.timedOut[kind] = text
	if len(v.undecided) < violationsMax {
		v.undecided = append(v.undecided, text)
	}
}

// violate records a violation. It may be called from any goroutine.
func (v *verifier) violate(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	v.mu.Lock()
	fresh := len(v.violations) < violationsMax && !slices.Contains(v.violations, text)
	if fresh {
		v.violations = append(v.violations, text)
	}
	v.mu.Unlock()
	if fresh {
		v.tell("violation", causes.Wrap(text))
	}
}

// draw writes the pictures into a directory and returns their names.
func (v *verifier) draw(dir string) ([]string, error) {
	var names []string
	for _, p := range v.pictures {
		name := "history-" + causes.FileName(strings.Replace(p.name, "/", "-", 1)) + ".html"
		if err := p.verdict.Draw(filepath.Join(dir, name)); err != nil {
			return names, fmt.Errorf("draw the history of %s: %w", p.name, errors.Unwrap(err))
		}
		names = append(names, name)
	}
	return names, nil
}
