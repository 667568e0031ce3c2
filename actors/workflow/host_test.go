package workflow_test

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// entries are the stored buckets of one actor, by bucket and key.
type entries map[string][]byte

func (e entries) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	value, found = e[bucket+"/"+string(key)]
	return value, found, nil
}

// Scan only ascends, as runs do.
func (e entries) Scan(bucket string, from, to []byte, _ bool, visit func(key, value []byte) bool) error {
	for _, name := range slices.Sorted(maps.Keys(e)) {
		key, ok := strings.CutPrefix(name, bucket+"/")
		if ok && key >= string(from) && (len(to) == 0 || key < string(to)) && !visit([]byte(key), e[name]) {
			break
		}
	}
	return nil
}

// host runs the actor top as a node does, with the settings that a World lacks.
type host struct {
	library.Host
	t        *testing.T
	behavior *actors.Behavior
	// live is nil after a restart.
	live    *actors.Activation
	stored  actors.Stored
	entries entries
	level4  bool
	// tasks are the IDs of the tasks by their labels. yields counts the turns that have yielded.
	tasks  map[string]string
	yields int
	log    strings.Builder
}

func newHost(t *testing.T, level4 bool, run function) *host {
	h := &host{t: t, behavior: (&fixture{}).define(run), entries: entries{}, level4: level4, tasks: map[string]string{}}
	h.Level = func() uint32 {
		if h.level4 {
			return math.MaxUint32
		}
		return 3
	}
	h.Logger = slog.New(slog.NewTextHandler(&h.log, nil))
	return h
}

// try takes a turn, and stores its effects.
func (h *host) try(method string, request proto.Message, in actors.Input) (effects actors.Effects, err error) {
	if h.live == nil {
		h.live, err = h.behavior.Activate(top, h.stored, h.entries)
		if err != nil {
			return effects, err
		}
		h.live.SetHost(&h.Host)
	}
	in.Method, _ = h.behavior.Method(method)
	in.Payload, _ = proto.Marshal(request)
	in.Now = actorstest.Start
	effects, err = h.live.Command(in)
	if effects.Changed {
		h.stored = actors.Stored{State: effects.State, Version: 1}
	}
	for _, write := range effects.Buckets {
		if name := write.GetBucket() + "/" + string(write.GetKey()); write.GetDeleted() {
			delete(h.entries, name)
		} else {
			h.entries[name] = write.GetValue()
		}
	}
	for _, k := range effects.Works {
		h.tasks[k.GetLabel()] = k.GetUid()
	}
	h.live.Taken()
	return effects, err
}

// take repeats a turn while it yields.
func (h *host) take(method string, request proto.Message, in actors.Input) actors.Effects {
	h.t.Helper()
	for ; ; h.yields++ {
		effects, err := h.try(method, request, in)
		if err == nil {
			return effects
		}
		if !errors.Is(err, protocol.ErrYielded) || describe(effects) != describe(actors.Effects{}) || h.yields > 1000 {
			h.t.Fatalf("%s after %d yields: %v, with the effects %.1000s", method, h.yields, err, describe(effects))
		}
	}
}

func (h *host) call(method string, request proto.Message) actors.Effects {
	h.t.Helper()
	return h.take(method, request, actors.Input{})
}

// finish gives the run the result of a task.
func (h *host) finish(step, result string) actors.Effects {
	h.t.Helper()
	return h.take("StepEnded", say(result), actors.Input{Task: &actors.TaskInfo{ID: h.tasks[step]}})
}

// wake fires the run's timer until the run needs an input.
func (h *host) wake() {
	h.t.Helper()
	for h.state().GetWake() == actorstest.Start.UnixNano() {
		h.call("Wake", nil)
	}
}

func (h *host) state() *runpb.Run {
	state := &runpb.Run{}
	proto.Unmarshal(h.stored.State, state)
	return state
}

func (h *host) wantParked(code, reason string) {
	h.t.Helper()
	if p := h.state().GetInfo().GetParked(); p.GetCode() != code || !strings.Contains(p.GetReason(), reason) {
		h.t.Errorf("the run is %.500v, want it parked with %s: %s", h.state().GetInfo(), code, reason)
	}
}

func (h *host) wantResult(want string) {
	h.t.Helper()
	if got := outcome(flow.Result(h.state().GetInfo())); got != want {
		h.t.Errorf("the run has ended with %.200q, want %q", got, want)
	}
}

// wantLog checks that each line of the log has the corresponding text, and empties the log.
func (h *host) wantLog(want ...string) {
	h.t.Helper()
	if got := slices.Collect(strings.Lines(h.log.String())); !slices.EqualFunc(got, want, strings.Contains) {
		h.t.Errorf("the log is\n%swant %q", h.log.String(), want)
	}
	h.log.Reset()
}

func describe(e actors.Effects) string {
	var writes []byte
	for _, write := range e.Buckets {
		writes = append(append(writes, write.GetKey()...), write.GetValue()...)
	}
	return fmt.Sprint(string(e.State), string(writes), e.Sends, e.Works, e.Timers, e.Canceled, e.Stopped)
}

func TestTurnThatYieldsHasTheSameEffects(t *testing.T) {
	const n = 8
	turns := func(yields bool) (effects []string) {
		h := newHost(t, true, counting(n, new(int)))
		h.Yields = yields
		h.call("Start", nil)
		for i := range n {
			h.live = nil
			if i == n-1 && yields { // another request overtakes a turn that has yielded
				h.try("Pong", nil, actors.Input{})
			}
			effects = append(effects, describe(h.finish(fmt.Sprint(i), large[:700_000])))
		}
		h.wantResult(fmt.Sprint(n * 700_000))
		if h.yields < n == yields {
			t.Errorf("%d turns have yielded, and Yields is %v", h.yields, yields)
		}
		return effects
	}
	if !slices.Equal(turns(true), turns(false)) {
		t.Error("yields change the effects")
	}
}

func TestFullJournalRefusesTheNextStep(t *testing.T) {
	h := newHost(t, true, func(r *workflow.Run, in Text) (Text, error) {
		workflow.Map(r, "all", job, texts())
		task(r, "a").Get()
		r.Compensate("refund", undoTask("a"))
		return task(r, "b").Get()
	})
	h.call("Start", nil)
	// The journal counts the items of a map without reading them.
	row := &runpb.Step{}
	name := "journal/" + actors.OrderedKey(0)
	proto.Unmarshal(h.entries[name], row)
	row.Items.Bytes = workflow.JournalBytesMax - 1000
	h.entries[name], _ = proto.Marshal(row)
	h.live = nil
	if effects := h.finish("a", large[:1000]); len(effects.Works) > 0 {
		t.Errorf("the run has started %v", effects.Works)
	}
	h.wantParked("too_large", "more than the 1073741824 that workflow.JournalBytesMax allows")
	h.call("Cancel", nil)
	if h.tasks["undo refund"] == "" {
		t.Errorf("after its cancellation, the run is %v", h.state().GetInfo())
	}
}

func TestLevel3KeepsItsLimitsUntilTheUpgrade(t *testing.T) {
	const advice = "once the upgrade is finalized"
	fanOut := func(n, size int) function {
		return steps(func(r *workflow.Run) {
			for i := range n {
				workflow.Task(r, fmt.Sprint(i), job, say(large[:size]))
			}
		})
	}
	for _, c := range []parkCase{
		{fanOut(1001, 0), "too_large", "1000", "at most 1000 steps"},
		{fanOut(9, 250<<10), "too_large", "8", "more than the 2097152"},
		{fanOut(1, 256<<10), "too_large", "0", "more than the 262144"},
		{mapOver("ab"), "invalid", "all", "workflow.Map works " + advice},
	} {
		h := newHost(t, false, c.run)
		h.call("Start", nil)
		h.wake()
		h.wantParked(c.code, c.reason)
		h.wantParked(c.code, advice)
		if h.state().GetLevel4() || h.tasks[c.step] != "" {
			t.Errorf("the run has started step %q, or has the state %.500v", c.step, h.state())
		}
		h.level4 = true
		h.call("Wake", nil)
		h.wake()
		h.wantParked("", "")
	}
	h := newHost(t, false, tasks("a"))
	for _, method := range []string{"Start", "Ping"} {
		if r := h.call(method, say(large[:256<<10])).Rejection; r.GetCode() != workflow.CodeTooLarge {
			t.Errorf("%s: the rejection is %v", method, r)
		}
		h.call("Start", nil)
	}
	h.finish("a", large[:256<<10])
	if f := h.state().GetInfo().GetFailure(); f.GetCode() != workflow.CodeTooLarge {
		t.Errorf("after a large result, the failure is %v", f)
	}
}

// Older programs decode the whole journal in one turn, and keep it in memory.
func TestLevel3LimitsTheResultsOfOpenSteps(t *testing.T) {
	const n = 70
	result := large[:250<<10]
	h := newHost(t, false, func(r *workflow.Run, in Text) (Text, error) {
		var all []workflow.Pending
		for i := range n {
			all = append(all, task(r, fmt.Sprint(i)))
		}
		return in, workflow.All(r, all...)
	})
	h.call("Start", nil)
	for i := range n {
		h.finish(fmt.Sprint(i), result)
	}
	h.wantResult("failed 65 too_large")

	h = newHost(t, false, steps(func(r *workflow.Run) {
		var all []workflow.Pending
		for i := range n {
			all = append(all, ping.Next(r, fmt.Sprint(i)))
		}
		workflow.All(r, all...)
	}))
	h.call("Start", nil)
	for range 66 {
		h.call("Ping", say(result))
	}
	h.wantParked("too_large", "with this signal, the journal would have more than 16777216 bytes")
}

// An older program knows no stopped tasks, no compensations before the function's end, and no rows of earlier rounds.
func TestLevel3WritesOnlyWhatOlderProgramsUnderstand(t *testing.T) {
	h := newHost(t, false, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 2 {
			return tasks("a")(r, in)
		}
		x := task(r, "x", undoTask("x"))
		y := task(r, "y", undoTask("y"))
		workflow.First(r, "race", x, y)
		y.Cancel()
		lengthened(steps(func(r *workflow.Run) { ping.Next(r, "go").Get() }), 990)(r, in)
		return flow.Continue(r, in)
	})
	all := []actors.Effects{h.call("Start", nil), h.finish("x", ""), h.call("Ping", nil)}
	if len(h.entries) != 1 || h.state().GetStaleSteps() > 0 || h.tasks["undo y"] != "" {
		t.Errorf("the second round has %d entries, the tasks %v and the state %v", len(h.entries), h.tasks, h.state())
	}
	canceled := 0
	for _, effects := range append(all, h.call("Cancel", nil)) {
		canceled += len(effects.Canceled) - len(effects.Works) // a start replaces the task with its label
		if len(effects.Stopped) > 0 || slices.ContainsFunc(effects.Works, (*messages.Work).GetAwaitReturn) {
			t.Errorf("a turn has stopped %v, and started %v", effects.Stopped, effects.Works)
		}
	}
	if canceled != 2 || h.tasks["undo a"] == "" {
		t.Errorf("the run has canceled %d tasks, and started %v", canceled, h.tasks)
	}
}

// A new master, or that of a map's worker, may learn of the level later than the run did.
func TestTurnWaitsUntilItsNodeKnowsTheLevel(t *testing.T) {
	run := newHost(t, true, tasks("a"))
	worker := newHost(t, true, broken)
	run.call("Start", nil)
	for h, c := range map[*host]struct {
		method  string
		request proto.Message
	}{
		run:    {"Cancel", nil},
		worker: {"StartMapItem", &runpb.StartItem{Step: "all", Task: job.Name(), AwaitReturn: true}},
	} {
		h.level4 = false
		if _, err := h.try(c.method, c.request, actors.Input{}); actors.CodeOf(err) != actors.CodeOverloaded {
			t.Errorf("%s returns %v, and leaves the run as %v", c.method, err, h.state().GetInfo())
		}
		h.level4 = true
		if effects := h.call(c.method, c.request); len(effects.Stopped)+len(effects.Works) != 1 {
			t.Errorf("%s has the effects %+v", c.method, effects)
		}
	}
}

func TestLoggerWritesEachLineOnce(t *testing.T) {
	run := func(r *workflow.Run, in Text) (Text, error) {
		kept := r.Logger().With("round", r.Round()).WithGroup("g")
		kept.Info("begin")
		a := task(r, "a")
		r.Logger().Info("started")
		a.Get()
		kept.Info("small", "n", 1)
		task(r, "b").Get()
		kept.Info("large")
		r.Sleep("nap", 0)
		kept.Info("end")
		if r.Round() == 1 {
			return flow.Continue(r, in)
		}
		return in, nil
	}
	for _, padding := range []int{0, 40} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(padding, " ", restarts), func(t *testing.T) {
				h := newHost(t, true, lengthened(run, padding))
				h.Yields = true
				h.call("Start", nil)
				for range 2 {
					for _, step := range [][2]string{{"a", ""}, {"b", largest}} {
						h.call("Ping", nil)
						if restarts {
							h.live = nil
						}
						h.finish(step[0], step[1])
					}
					h.wake()
				}
				h.wantResult("")
				round := []string{"msg=begin", "msg=started", "g.n=1", "msg=large", "msg=end"}
				if text := h.log.String(); strings.Count(text, "round=2") != 4 || strings.Count(text, "flow/top") < 2*len(round) {
					t.Errorf("the lines lack their attributes:\n%s", text)
				}
				h.wantLog(slices.Concat(round, round, []string{"signals that no step has received"})...)
			})
		}
	}
}

func TestLoggerWritesTheLineAfterACancellationThatHadNoRoom(t *testing.T) {
	h := newHost(t, true, steps(func(r *workflow.Run) {
		workflow.Task(r, "a", job, say(largest)).Cancel()
		r.Logger().Info("canceled")
	}))
	h.call("Start", nil)
	h.wantLog()
	h.wake()
	h.wantLog("msg=canceled")
}

func TestRejectedSendsAreLoggedUnlessSomeoneLearnsOfThem(t *testing.T) {
	h := newHost(t, true, tasks("a"))
	sent := actors.Input{From: actors.ActorID{Kind: "ledger", Key: "book"}}
	const warning = `msg="a run rejected a send, and its sender has no IfRejected"`
	rejectAll := func(in actors.Input, methods ...string) {
		for _, method := range methods {
			if h.take(method, nil, in).Rejection == nil {
				t.Errorf("%s was accepted", method)
			}
		}
	}
	rejectAll(sent, "Ping", "Cancel")
	h.wantLog(warning, "from=ledger/book code=no_run")
	h.take("Start", say("in"), sent)
	h.take("Ping", nil, sent)
	h.wantLog()
	h.finish("a", "")
	h.wantLog("signals=1 status=completed")
	rejectAll(sent, "Start", "Launch", "Ping")
	h.wantLog("code=already_started", "code=already_started", "code=ended")

	rejectAll(actors.Input{}, "Start", "Ping")
	h.Request.SenderHandlesRejection = true
	rejectAll(sent, "Start", "Ping")
	h.wantLog()
}
