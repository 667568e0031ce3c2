// Package samples runs sampled turns again, and compares their results. It also keeps samples in files.
//
// A turn that runs again has no effect: no task runs, and nothing is sent or stored. If the handler needs something that its
// sample lacks, the turn is not comparable. It never counts as equal.
package samples

import (
	"fmt"
	"log/slog"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Program runs samples. Only one goroutine may use it.
type Program struct {
	// Logger gets what handlers log; it may be nil.
	Logger *slog.Logger
	// TimeLimit limits a handler, unless its behavior allows more; 0: there is no limit.
	TimeLimit time.Duration

	behaviors map[string]*actors.Behavior
	// buckets is indexed by kind and bucket.
	buckets map[string]map[string]protoreflect.MessageType
	// stuck has the methods with a handler that still runs.
	stuck map[[2]string]bool
	// worker is nil until a handler runs with a time limit.
	worker *worker
}

// DefaultTimeLimit is longer than nodes allow a turn by default.
const DefaultTimeLimit = 10 * time.Second

// NewProgram returns the program with these behaviors.
func NewProgram(behaviors []*actors.Behavior) *Program {
	p := &Program{
		behaviors: map[string]*actors.Behavior{}, buckets: map[string]map[string]protoreflect.MessageType{},
		stuck: map[[2]string]bool{},
	}
	for _, b := range behaviors {
		p.behaviors[b.Kind()] = b
		p.buckets[b.Kind()] = schema.BucketTypes(b)
	}
	return p
}

// Close ends the goroutine that a TimeLimit needs.
func (p *Program) Close() {
	if p.worker != nil {
		p.worker.stop()
		p.worker = nil
	}
}

// Comparison is what a turn does when it runs again.
type Comparison struct {
	// Incomparable says why the turn has no Result.
	Incomparable error
	// Result has the whole state.
	Result *messages.TurnResult
	// RecordedFailure is that of the sampled turn. As in Result, parking a workflow run counts as a failure.
	RecordedFailure string
	// Differences lead from the recorded result to Result. Two failures are equal.
	Differences schema.Differences
}

// ChangesData reports whether the turn would leave other data in its actor or in its transaction. Topics and watches are
// not data.
func (c Comparison) ChangesData() bool {
	return slices.ContainsFunc(c.Differences, func(d schema.Difference) bool {
		part, name, _ := strings.Cut(Field(d), ".")
		ofRelations := (part == bucketsPath && protocol.IsRelationBucket(name)) || strings.HasPrefix(name, protocol.TopicKind+".")
		return !ofRelations && slices.Contains([]string{outcomePath, statePath, bucketsPath, atomicPath}, part)
	})
}

var subscript = regexp.MustCompile(`\[("(\\.|[^"\\])*")?[^\]]*\]`)

// Field returns the path of a difference without its keys and indexes, such as state.items.price.
func Field(d schema.Difference) string { return subscript.ReplaceAllString(d.Path, "") }

// Compare runs a turn again.
func (p *Program) Compare(s *messages.TurnSample) Comparison {
	b := p.behaviors[s.GetKind()]
	if b == nil {
		return failure(s, "the program has no kind "+s.GetKind())
	}
	if p.TimeLimit == 0 {
		return p.run(b, s)
	}
	method := [2]string{s.GetKind(), s.GetMethod()}
	if p.stuck[method] {
		return Comparison{Incomparable: fmt.Errorf("an earlier turn of %s did not return", s.GetMethod())}
	}
	if p.worker == nil {
		p.worker = startWorker()
	}
	limit := max(p.TimeLimit, b.TurnLimit())
	var c Comparison
	if p.worker.run(limit, func() { c = p.run(b, s) }) {
		return c
	}
	p.Close()
	p.stuck[method] = true
	return failure(s, fmt.Sprintf("%s did not return within %v", s.GetMethod(), limit))
}

func (p *Program) run(b *actors.Behavior, s *messages.TurnSample) (c Comparison) {
	defer func() {
		if cause := recover(); cause != nil {
			c = failure(s, fmt.Sprintf("%s %s: %v", s.GetMethod(), errtext.Panicked, cause))
			c.Result.Stack = string(debug.Stack())
		}
	}()
	result, recordedState, err := b.Repeat(s, p.behaviors, p.Logger)
	if err != nil {
		return Comparison{Incomparable: err}
	}
	recorded := s.GetResult()
	if runlist.IsWorkflow(b) && !s.GetQuery() {
		recorded = failureIfParked(recorded, recordedState)
		result = failureIfParked(result, result.GetState())
	}
	c = compareOutcomes(recorded, result)
	if result.GetFailure() == "" && len(c.Differences) == 0 {
		c.Differences = p.differences(s, recordedState, result)
	}
	return c
}

// failureIfParked replaces the result of a turn that leaves its run parked.
func failureIfParked(r *messages.TurnResult, state []byte) *messages.TurnResult {
	run := &runpb.Run{}
	if r.GetFailure() != "" || r.GetRejection() != nil || proto.Unmarshal(state, run) != nil || run.GetInfo().GetParked() == nil {
		return r
	}
	parked := run.GetInfo().GetParked()
	return &messages.TurnResult{Failure: "the run is parked: " + parked.GetReason(), Stack: parked.GetStack()}
}

func failure(s *messages.TurnSample, text string) Comparison {
	return compareOutcomes(s.GetResult(), &messages.TurnResult{Failure: text})
}
