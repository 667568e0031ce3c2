package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/messages"
)

// A log appends texts, so its state shows each row that is lost, repeated or out of order.
var (
	logAppend = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("log", "Append")
	logRead   = actors.NewQuery[*emptypb.Empty, *wrapperspb.StringValue]("log", "Read")
)

func startLogs(t *testing.T) *client.Client {
	logs := actors.Define("log",
		actors.On(logAppend, func(tx *actors.Tx[*wrapperspb.StringValue], m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			switch m.GetValue() {
			case "reject":
				return nil, actors.Reject("no", "not this one")
			case "fail":
				return nil, errors.New("broken")
			}
			tx.State.Value += m.GetValue()
			return &emptypb.Empty{}, nil
		}),
		actors.Read(logRead, func(v actors.View[*wrapperspb.StringValue], _ *emptypb.Empty) (*wrapperspb.StringValue, error) {
			return v.State, nil
		}))
	l, err := cluster.StartLocal(t.Context(), 1, cluster.Config{Listen: "127.0.0.1:0", Partitions: 4, Behaviors: []*actors.Behavior{logs}})
	must(t, err)
	t.Cleanup(func() { _ = l.Kill() })
	must(t, l.Ready(t.Context()))
	c, err := client.Dial(t.Context(), l.Addrs())
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A job is a file of rows for the logs with a prefix, and the directory of its journal.
type job struct {
	t           *testing.T
	client      *client.Client
	prefix, dir string
	texts       []string
	state       JournalState
}

const jobKeys = 7

func newJob(t *testing.T, c *client.Client, rows int) *job {
	j := &job{t: t, client: c, prefix: t.Name(), dir: filepath.Join(t.TempDir(), "journal")}
	for i := range rows {
		text := fmt.Sprint(i, " ")
		if i%11 == 10 {
			text = []string{"reject", "fail", "unreadable"}[i/11%3]
		}
		j.texts = append(j.texts, text)
	}
	return j
}

func (j *job) key(row int) string { return fmt.Sprint(j.prefix, row*row/3%jobKeys) }

func (j *job) run(ctx context.Context, change func(*Config)) ([]Finding, error) {
	opened, err := OpenJournal(j.dir, "log.Append", "c")
	must(j.t, err)
	defer opened.Close()
	i, texts := -1, j.texts
	cfg := Config{
		Cluster: j.client, Journal: opened, Concurrency: 4, InDoubt: Stop, Now: time.Now, BadFile: func() string { return "bad" },
		OnBad: func(Finding) {}, OnProgress: func(*Progress) {},
		Next: func() (Row, error) {
			i++
			if i == len(texts) {
				return Row{}, io.EOF
			}
			row := Row{Line: int64(i + 1), Actor: actors.ActorID{Kind: "log", Key: j.key(i)}, Method: "Append"}
			row.Payload, _ = proto.Marshal(wrapperspb.String(texts[i]))
			row.WriteBad = func(w io.Writer, _ string) error { _, err := fmt.Fprintln(w, row.Line); return err }
			if texts[i] == "unreadable" {
				row.Problem = "it is unreadable"
			}
			return row, nil
		},
	}
	if change != nil {
		change(&cfg)
	}
	unknown, err := Run(ctx, cfg)
	j.state = opened.State
	return unknown, err
}

// check expects every good row once and in order, and every other one in the file of bad rows.
func (j *job) check() {
	j.t.Helper()
	logs, bad, applied := map[string]string{}, "", int64(0)
	for i, text := range j.texts {
		if strings.HasSuffix(text, " ") {
			logs[j.key(i)] += text
			applied++
		} else {
			bad += fmt.Sprintln(i + 1)
		}
	}
	for key, want := range logs {
		got, err := logRead.Call(j.t.Context(), j.client, key, &emptypb.Empty{})
		if err != nil || got.GetValue() != want {
			j.t.Errorf("%s has %q, %v; want %q", key, got.GetValue(), err, want)
		}
	}
	if got, _ := os.ReadFile(filepath.Join(j.dir, "bad")); string(got) != bad {
		j.t.Errorf("the bad rows are %q, want %q", got, bad)
	}
	if j.state.Counts[Applied] != applied || j.state.Bad != int64(len(j.texts))-applied {
		j.t.Errorf("counted %v and %d bad; want %d applied of %d", j.state.Counts, j.state.Bad, applied, len(j.texts))
	}
}

// crashing kills an import at a command: it copies the journal, and lets nothing else out.
type crashing struct {
	*client.Client
	left  int
	crash func()
	// late has the command of the crash, which is still in transit.
	late *messages.Call
}

func (c *crashing) GoFirst(call *messages.Call, done func(*messages.Reply)) {
	c.left--
	switch {
	case c.left >= 0:
		c.Client.GoFirst(call, done)
		return
	case c.left == -1:
		c.crash()
		c.late = call
	}
	done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
}

// crash runs the job for some commands, and leaves its files as a power failure would.
func (j *job) crash(commands int, change func(*Config)) (late *messages.Call) {
	saved := j.dir + ".saved"
	c := &crashing{Client: j.client, left: commands, crash: func() { must(j.t, os.CopyFS(saved, os.DirFS(j.dir))) }}
	_, err := j.run(j.t.Context(), func(cfg *Config) {
		cfg.Cluster = c
		if change != nil {
			change(cfg)
		}
	})
	if c.late == nil {
		must(j.t, err)
		return nil
	}
	must(j.t, errors.Join(os.RemoveAll(j.dir), os.Rename(saved, j.dir)))
	written, _ := filepath.Glob(filepath.Join(j.dir, "*@*"))
	for _, name := range written {
		text, _ := os.ReadFile(name)
		must(j.t, os.WriteFile(name, append(text, `0badf00d {"format":1,"prog`...), 0o600))
	}
	return c.late
}

func (j *job) deliver(call *messages.Call) {
	answered := make(chan struct{})
	j.client.Go(call, func(*messages.Reply) { close(answered) })
	<-answered
}

func TestInterruptions(t *testing.T) {
	testkit.Slow(t)
	c := startLogs(t)
	for name, test := range map[string]func(*testing.T, *job){
		"crashes": testCrashes, "cancels": testCancels, "lost replies": testLostReplies, "steps": testSteps,
		"doubts": testDoubts, "changes": testChanges, "others": testOthers,
	} {
		t.Run(name, func(t *testing.T) { test(t, newJob(t, c, 150)) })
	}
}

// The command in transit arrives before the next run, or after it.
func testCrashes(t *testing.T, j *job) {
	random := rand.New(rand.NewPCG(1, 2))
	var delayed []*messages.Call
	crashes := 0
	for late := j.crash(0, nil); late != nil; late = j.crash(random.IntN(7), nil) {
		for _, call := range delayed {
			j.deliver(call)
		}
		crashes, delayed = crashes+1, nil
		if random.IntN(2) == 0 {
			j.deliver(late)
		} else {
			delayed = append(delayed, late)
		}
	}
	j.check()
	if crashes < 30 {
		t.Errorf("only %d crashes", crashes)
	}
}

// intercepted passes the reply of each command through a function.
type intercepted struct {
	*client.Client
	reply func(*messages.Call, *messages.Reply) *messages.Reply
}

func (c intercepted) GoFirst(call *messages.Call, done func(*messages.Reply)) {
	c.Client.GoFirst(call, func(r *messages.Reply) { done(c.reply(call, r)) })
}

func testCancels(t *testing.T, j *job) {
	for err := context.Canceled; err != nil; {
		ctx, cancel := context.WithCancel(t.Context())
		var unknown []Finding
		unknown, err = j.run(ctx, func(cfg *Config) {
			cfg.Cluster = intercepted{j.client, func(_ *messages.Call, r *messages.Reply) *messages.Reply { cancel(); return r }}
		})
		cancel()
		if len(unknown) > 0 || (err != nil && !errors.Is(err, context.Canceled)) {
			t.Fatalf("a canceled import left %v unknown: %v", unknown, err)
		}
	}
	j.check()
}

func testLostReplies(t *testing.T, j *job) {
	_, err := j.run(t.Context(), func(cfg *Config) {
		cfg.Cluster = intercepted{j.client, func(_ *messages.Call, r *messages.Reply) *messages.Reply {
			if r.GetCode() == messages.Code_CODE_FAILED {
				return r
			}
			return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
		}}
	})
	must(t, err)
	j.check()
}

// Further steps are repeated, and their command is not.
func testSteps(t *testing.T, j *job) {
	errStep := errors.New("the step failed")
	for _, want := range []error{errStep, errStep, nil} {
		_, err := j.run(t.Context(), func(cfg *Config) {
			next := cfg.Next
			cfg.Steps, cfg.Next = true, func() (Row, error) {
				row, err := next()
				row.Finish = func(context.Context, []byte) (string, string, error) { return Applied, "", want }
				return row, err
			}
		})
		if !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	j.check()
}

func testDoubts(t *testing.T, j *job) {
	later := func(policy DoubtPolicy) func(*Config) {
		return func(cfg *Config) {
			cfg.InDoubt, cfg.Concurrency, cfg.Now = policy, 1, func() time.Time { return time.Now().Add(48 * time.Hour) }
		}
	}
	one := func(cfg *Config) { cfg.Concurrency = 1 }
	j.crash(0, one)
	for range 2 {
		unknown, err := j.run(t.Context(), later(Stop))
		if !errors.Is(err, ErrInDoubt) || len(unknown) != 1 || unknown[0].Line != 1 || len(j.state.Counts) > 0 {
			t.Fatalf("got %v, %v and %v; want line 1 in doubt and nothing applied", unknown, err, j.state.Counts)
		}
	}
	// This journal's times are in the future, as after a clock was set back.
	late := j.crash(1, later(Retry))
	text := &wrapperspb.StringValue{}
	must(t, proto.Unmarshal(late.GetPayload(), text))
	_, err := j.run(t.Context(), func(cfg *Config) { cfg.InDoubt = Skip })
	must(t, err)
	j.texts[slices.Index(j.texts, text.GetValue())] = "skipped"
	j.check()
}

func testChanges(t *testing.T, j *job) {
	all := j.texts
	j.texts = all[:5]
	j.crash(3, nil)
	for _, changed := range [][]string{all[1:], all[:1], slices.Concat([]string{"x "}, all[1:])} {
		j.texts = changed
		if _, err := j.run(t.Context(), nil); !errors.Is(err, ErrChanged) {
			t.Errorf("got %v, want ErrChanged", err)
		}
	}
	for _, j.texts = range [][]string{all[:5], all[:5], all, all} {
		_, err := j.run(t.Context(), nil)
		must(t, err)
		j.check()
	}
}

func testOthers(t *testing.T, j *job) {
	opened, err := OpenJournal(j.dir, "log.Append", "c")
	must(t, err)
	if _, err := OpenJournal(j.dir, "log.Append", "other"); !errors.Is(err, files.ErrLocked) {
		t.Errorf("a second import got %v, want ErrLocked", err)
	}
	opened.Close()
	j.crash(20, nil)
	if _, err := newJob(t, j.client, len(j.texts)).run(t.Context(), nil); !errors.Is(err, ErrClaimed) {
		t.Errorf("an import with another journal got %v, want ErrClaimed", err)
	}
	opened, err = OpenJournal(j.dir, "log.Append", "other")
	must(t, err)
	if other, err := opened.OtherCluster(); other == "" || err != nil {
		t.Errorf("the journal of the first cluster was not found: %v", err)
	}
	opened.Close()
	j.crash(20, nil)
	path := filepath.Join(j.dir, "log.Append@c.journal")
	intact, _ := os.ReadFile(path)
	must(t, os.WriteFile(path, []byte(strings.Replace(string(intact), "\n", "\nx", 1)), 0o600))
	if _, err := OpenJournal(j.dir, "log.Append", "c"); err == nil {
		t.Error("a damaged journal was accepted")
	}
	must(t, os.WriteFile(path, intact, 0o600))
	_, err = j.run(t.Context(), nil)
	must(t, err)
	j.check()
}
