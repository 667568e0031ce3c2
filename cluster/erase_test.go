package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/sourcecontextpb"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/remains"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// person is a state with an indexed name, and with a text that may be large.
type person = *typepb.Type

var (
	personSave   = actors.NewCommand[person, *wrapperspb.StringValue]("person", "Save")
	personRefuse = actors.NewCommand[person, *emptypb.Empty]("person", "Refuse")
	personRefer  = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("person", "Refer")
	personFail   = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("person", "Fail")
	personLeave  = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("person", "Leave")
	personExport = actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("person", "Export")
	personNotes  = actors.NewBucket[*wrapperspb.StringValue]("notes")
)

// people puts a name into every kind of row.
func people() *actors.Behavior {
	type personTx = *actors.Tx[person]
	type text = *wrapperspb.StringValue
	return actors.Define("person", actors.Index("name"),
		actors.On(personSave, func(tx personTx, m person) (text, error) {
			name := wrapperspb.String(m.GetName())
			tx.State = m
			personNotes.Put(tx, m.GetName(), name)
			tx.Emit(name)
			personFail.Schedule(tx, name, actors.In(time.Hour))
			personFail.Schedule(tx, name, actors.In(time.Millisecond))
			personExport.Go(tx, name, personFail)
			return name, nil
		}),
		actors.On(personRefuse, func(tx personTx, m person) (*emptypb.Empty, error) {
			return nil, actors.Reject("refused", "%s", cmp.Or(m.GetName(), tx.State.GetName()))
		}),
		actors.On(personRefer, func(tx personTx, to text) (*emptypb.Empty, error) {
			personRefuse.Send(tx, to.GetValue(), &typepb.Type{}, actors.Atomic())
			return &emptypb.Empty{}, nil
		}),
		actors.On(personFail, func(personTx, text) (*emptypb.Empty, error) { return nil, errors.New("it always fails") }),
		actors.On(personLeave, func(tx personTx, to text) (*emptypb.Empty, error) {
			tx.Erase()
			if to.GetValue() != "" {
				personFail.Send(tx, to.GetValue(), wrapperspb.String(tx.State.GetName()))
			}
			return &emptypb.Empty{}, nil
		}),
		actors.Do(personExport, func(ctx context.Context, _ text) (text, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}),
	)
}

// eraser erases people in a cluster with real files.
type eraser struct {
	*Local
	t    *testing.T
	cfg  Config
	book receiptBook
}

// marker is in all data of the people who are erased, and in their keys.
const marker = "m4rk3r-0f-3r4s3d"

func startEraser(t *testing.T, nodes int, change func(*Config)) *eraser {
	cfg := movesConfig(t)
	cfg.Behaviors = []*actors.Behavior{people()}
	cfg.Dir = t.TempDir()
	cfg.Partitions, cfg.ReplaceAfter = 2, time.Hour
	cfg.ReplicaLimits.FlushTicks, cfg.ReplicaLimits.SnapshotAwayTicks, cfg.ReplicaLimits.KeptLogBytes = 2, 20, 1<<20
	cfg.TaskHandover = -1 // the tasks never end by themselves
	change(&cfg)
	return &eraser{Local: startLocal(t, nodes, cfg), t: t, cfg: cfg}
}

func (e *eraser) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *eraser) request(method, path, body string, want int, into any) string {
	e.t.Helper()
	var text []byte
	var status int
	waitFor(e.t, "a master for "+path, func() bool {
		req, err := http.NewRequestWithContext(e.t.Context(), method, "http://"+e.Node("n1").Addr()+path, strings.NewReader(body))
		e.must(err)
		resp, err := http.DefaultClient.Do(req)
		e.must(err)
		defer resp.Body.Close()
		text, err = io.ReadAll(resp.Body)
		e.must(err)
		status = resp.StatusCode
		return status != http.StatusServiceUnavailable
	})
	if status != want {
		e.t.Fatalf("%s %s %s: status %d, want %d: %s", method, path, body, status, want, text)
	}
	if into != nil {
		e.must(json.Unmarshal(text, into))
	}
	return string(text)
}

func (e *eraser) save(key, name string, bytes int) (*wrapperspb.StringValue, error) {
	var r actors.Receipt
	m := &typepb.Type{Name: name, SourceContext: &sourcecontextpb.SourceContext{FileName: strings.Repeat(name, bytes/len(name))}}
	reply, err := personSave.Call(e.t.Context(), e.Node("n1").Client(), key, m, actors.Idempotent(name), actors.WithReceipt(&r))
	if err == nil && !r.Replayed {
		e.book.add(r)
	}
	return reply, err
}

func (e *eraser) erase(key string) (r protocol.ErasureReceipt) {
	e.t.Helper()
	e.request(http.MethodPost, protocol.ErasuresPath, fmt.Sprintf(`{"kind":"person","key":%q}`, key), http.StatusOK, &r)
	return r
}

// awaitPending waits until erasures wait for exactly some things: names of nodes, or "sends".
func (e *eraser) awaitPending(want ...string) {
	e.t.Helper()
	waitFor(e.t, fmt.Sprint("erasures that wait for ", want), func() bool {
		waitTick(e.t)
		var s protocol.ErasureStatus
		var got []string
		e.request(http.MethodGet, protocol.ErasuresPath, "", http.StatusOK, &s)
		for _, p := range s.Pending {
			for _, n := range p.Nodes {
				got = append(got, map[bool]string{true: "down "}[n.Down]+n.Name)
			}
			if !p.SendsSince.IsZero() {
				got = append(got, "sends")
			}
		}
		slices.Sort(got)
		return len(s.Unanswered) == 0 && s.Complete == (len(want) == 0) && slices.Equal(slices.Compact(got), want)
	})
}

// found returns the files of a node that have the marker.
func (e *eraser) found(node string) []string {
	e.t.Helper()
	paths, err := remains.Find(nil, filepath.Join(e.cfg.Dir, node), marker)
	e.must(err)
	return paths
}

// inBackup returns the types of the rows of a new backup that have the marker.
func (e *eraser) inBackup() string {
	e.t.Helper()
	path := filepath.Join(e.t.TempDir(), "backup")
	_, err := operatorOf(e.t, e.Local).Backup(e.t.Context(), BackupConfig{Path: path})
	e.must(err)
	verified(e.t, path)
	r, err := backup.Open(path)
	e.must(err)
	defer r.Close()
	var types []byte
	for p := range uint64(e.cfg.Partitions + 1) {
		e.must(r.Chunks(p, func(c *messages.BackupChunk) error {
			for _, row := range c.GetRows() {
				if strings.Contains(string(row.GetKey())+string(row.GetValue()), marker) {
					types = append(types, row.GetKey()[0])
				}
			}
			return nil
		}))
	}
	files, err := remains.Find(nil, path, marker)
	e.must(err)
	if len(files) > 0 && len(types) == 0 {
		e.t.Errorf("the marker is in %v", files)
	}
	slices.Sort(types)
	return string(slices.Compact(types))
}

func (e *eraser) pendingSeconds(node *Node) string {
	e.t.Helper()
	_, rest, _ := strings.Cut(httpText(e.t, http.MethodGet, node, "/metrics"), "\nringmaster_erasure_pending_seconds ")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func TestErasureLeavesNoTrace(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testErasureLeavesNoTrace)
}

func testErasureLeavesNoTrace(t *testing.T) {
	e := startEraser(t, 3, func(*Config) {})
	ctx := t.Context()
	client := e.Node("n1").Client()
	down := testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusInternalServerError)
	}))
	defer down.Close()
	e.request(http.MethodPost, delivery.Path+"/create?name=crm",
		fmt.Sprintf(`{"kind":"person","url":%q,"secret":%q}`, down.URL, webhook.NewSecret().Text()), http.StatusOK, nil)
	small, large, deleted := "small-"+marker, "large-"+marker, "deleted-"+marker
	for key, bytes := range map[string]int{small: 0, large: 100 << 10, deleted: 0, "bob": 100 << 10} {
		for round := range 2 {
			_, err := e.save(key, fmt.Sprint(key, round), bytes)
			e.must(err)
		}
	}
	refuse := func() error {
		_, err := personRefuse.Call(ctx, client, small, &typepb.Type{Name: marker}, actors.Idempotent("refuse"))
		return err
	}
	if err := refuse(); actors.RejectionOf(err).GetMessage() != marker {
		t.Fatal(err)
	}
	e.must(actors.Delete(ctx, client, "person", deleted))
	waitFor(t, "the subscription to queue the events", func() bool {
		waitTick(t)
		return strings.Contains(e.request(http.MethodGet, delivery.Path+"/show?name=crm", "", http.StatusOK, nil), marker)
	})
	if got := e.inBackup(); got != "bdekmsux" {
		t.Fatalf("before the erasure, a backup has the marker in the row types %q", got)
	}
	e.restartAndKillN3()

	if !e.erase(large).Existed || e.erase(deleted).Existed {
		t.Error("the receipts are wrong about which actor existed")
	}
	_, err := personLeave.Call(ctx, client, small, &wrapperspb.StringValue{})
	e.must(err)
	checkGone := func() {
		t.Helper()
		var missing *actors.Error
		if _, err := e.save(large, large+"0", 100<<10); !errors.As(err, &missing) ||
			!missing.Committed || !strings.Contains(missing.Message, "erased") {
			t.Errorf("the retry of an erased command: %v", err)
		}
		if r := actors.RejectionOf(refuse()); r.GetCode() != "refused" || !strings.Contains(r.GetMessage(), "erased") {
			t.Errorf("the retry of an erased rejection: %v", r)
		}
		if reply, err := e.save("bob", "bob0", 100<<10); reply.GetValue() != "bob0" {
			t.Errorf("the retry of another actor's command: %v, %v", reply, err)
		}
		for event, err := range actors.Watch(ctx, client, "person", "bob", actors.FromStart) {
			e.must(err)
			if event.Gap {
				t.Error("a watch has a gap")
			}
			break
		}
		for _, key := range []string{small, large, deleted} {
			var history api.HistoryView
			e.request(http.MethodGet, "/v1/actors/person/"+key, "", http.StatusNotFound, nil)
			e.request(http.MethodGet, "/v1/actors/person/"+key+"/history", "", http.StatusOK, &history)
			if len(history.Turns) > 0 {
				t.Errorf("the history of %s is %+v", key, history.Turns)
			}
		}
	}
	checkGone()
	e.awaitPending("down n3")
	for _, path := range []string{
		api.FailingPath, api.TasksPath + "?node=n1", api.TasksPath + "?node=n2", delivery.Path + "/show?name=crm",
	} {
		if text := e.request(http.MethodGet, path, "", http.StatusOK, nil); strings.Contains(text, marker) {
			t.Errorf("GET %s: %s", path, text)
		}
	}
	e.must(e.Restart(ctx, "n3"))
	e.awaitPending()
	checkGone()
	if seconds := e.pendingSeconds(e.Node("n3")); seconds != "0" {
		t.Errorf("n3 has an erasure pending for %q seconds", seconds)
	}
	if got := e.inBackup(); got != "" {
		t.Errorf("a new backup has the marker in the row types %q", got)
	}
	if state, _, err := actors.Inspect[person](ctx, client, "person", "bob"); err != nil || state.GetName() != "bob1" {
		t.Errorf("bob has the name %q: %v", state.GetName(), err)
	}
	e.checkFiles()
}

// restartAndKillN3 turns the log of n3 into tables and leaves n3 down. It checks that all kinds of files have the marker.
func (e *eraser) restartAndKillN3() {
	t := e.t
	ctx := e.t.Context()
	t.Helper()
	e.must(e.Stop(ctx, "n3"))
	e.must(e.Restart(ctx, "n3"))
	ready(t, e.Local)
	e.must(e.Kill("n3"))
	for _, node := range e.Names() {
		found := strings.Join(e.found(node), " ")
		if !strings.Contains(found, ".val") || !strings.Contains(found, map[bool]string{true: ".sst", false: ".log"}[node == "n3"]) {
			t.Fatalf("before the erasure, the marker is in %q", found)
		}
	}
}

// checkFiles kills the nodes, and then searches and audits their files.
func (e *eraser) checkFiles() {
	t := e.t
	t.Helper()
	e.must(e.Kill())
	var dirs []string
	for _, node := range e.Names() {
		dirs = append(dirs, filepath.Join(e.cfg.Dir, node))
		if len(e.found(node)) > 0 {
			t.Errorf("the marker is in %v", e.found(node))
		}
	}
	report, err := Audit(dirs, e.book.all)
	e.must(err)
	if !report.Sound() {
		t.Errorf("violations %q, open %q", report.Violations, report.Open)
	}
}

// The data is also in the log from before a split, and on a node that has given its replica away.
func TestErasureFollowsSplitsAndMoves(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testErasureFollowsSplitsAndMoves)
}

func testErasureFollowsSplitsAndMoves(t *testing.T) {
	e := startEraser(t, 1, func(cfg *Config) { cfg.Partitions, cfg.Replicas = 4, 1 })
	var keys []string
	for i := 0; len(keys) < 4; i++ {
		if key := fmt.Sprint(marker, i); ring.Partition("person", key, 4) == uint64(len(keys)+1) {
			keys = append(keys, key)
			_, err := e.save(key, key, 40<<10)
			e.must(err)
		}
	}
	first := e.Node("n1")
	cfg := e.cfg
	splitAt(t, first, 2, 3, 4)
	cfg.Name = "n2"
	cfg.Dir = filepath.Join(cfg.Dir, "n2")
	cfg.Join = []string{first.GossipAddr()}
	second := startNode(t, cfg)
	eventuallySettled(t, "two nodes", 1, first, second)
	for _, key := range keys[1:] {
		e.erase(key)
	}
	// A send that cannot be delivered keeps its erasure from being complete.
	_, err := personLeave.Call(t.Context(), first.Client(), keys[0], wrapperspb.String(keys[1]))
	e.must(err)
	e.awaitPending("sends")
	if e.pendingSeconds(first) == "0" && e.pendingSeconds(second) == "0" {
		t.Error("no node has a pending erasure in its metrics")
	}
	e.request(http.MethodPost, api.FailingPath+"/discard?all=true", "", http.StatusOK, nil)
	e.erase(keys[1]) // its history names the sender
	e.awaitPending()
	e.must(errors.Join(second.Stop(within(t, time.Second)), e.Kill()))
	if found := e.found(""); len(found) > 0 {
		t.Errorf("the marker is in %v", found)
	}
}

func TestErasureReachesRejectionsFromBeforeTheUpgrade(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testErasureReachesRejectionsFromBeforeTheUpgrade)
}

func testErasureReachesRejectionsFromBeforeTheUpgrade(t *testing.T) {
	e := startEraser(t, 1, func(cfg *Config) {
		cfg.Replicas = 1
		cfg.level = new(uint32(ring.Level4))
	})
	keys := map[uint64]string{}
	for i := 0; len(keys) < 2; i++ {
		keys[ring.Partition("person", fmt.Sprint(i), 2)] = fmt.Sprint(i)
	}
	_, err := e.save(keys[2], marker, 0)
	e.must(err)
	_, err = personRefer.Call(t.Context(), e.Node("n1").Client(), keys[1], wrapperspb.String(keys[2]), actors.Idempotent("refer"))
	if !strings.Contains(fmt.Sprint(err), marker) {
		t.Fatalf("got %v, want a rejection with the marker", err)
	}
	if !e.erase(keys[2]).RejectionsStay {
		t.Error("at level 4, the receipt does not say that rejections stay")
	}
	e.awaitPending()

	e.setLevel("n1", nil)
	e.must(errors.Join(e.Stop(t.Context(), "n1"), e.Restart(t.Context(), "n1")))
	finalizeUpgrade(t, e.Local)
	if e.erase(keys[2]).RejectionsStay {
		t.Error("at level 5, the receipt says that rejections stay")
	}
	e.awaitPending()
	e.must(e.Kill())
	if found := e.found(""); len(found) > 0 {
		t.Errorf("the marker is in %v", found)
	}
}

// Each restore copies the stored reply to all new partitions that overlap an old one with it.
func TestErasureReachesRepliesThatRestoresHaveCopied(t *testing.T) {
	inVirtualTime(t, testErasureReachesRepliesThatRestoresHaveCopied)
}

func testErasureReachesRepliesThatRestoresHaveCopied(t *testing.T) {
	start := func(partitions int) *eraser {
		e := startEraser(t, 1, func(cfg *Config) { cfg.Partitions, cfg.Replicas = partitions, 1 })
		waitFor(t, "feature level 5", func() bool { return ring.Finalized(e.Node("n1").engine.Table()) > ring.Level4 })
		return e
	}
	e := start(2)
	for key, name := range map[string]string{"alice": marker, "bob": "bob"} {
		_, err := e.save(key, name, 0)
		e.must(err)
	}
	for _, partitions := range []int{3, 5} {
		path := backupOf(t, e.Local)
		e = start(partitions)
		_, err := operatorOf(t, e.Local).Restore(t.Context(), RestoreConfig{Path: path})
		e.must(err)
	}

	e.erase("alice")
	e.awaitPending()
	e.awaitPending() // the first status may have asked a receiver before the erasure's send arrived
	if reply, err := e.save("bob", "bob", 0); reply.GetValue() != "bob" {
		t.Errorf("the retry of another actor's command: %v, %v", reply, err)
	}
	e.must(e.Kill())
	if found := e.found(""); len(found) > 0 {
		t.Errorf("the marker is in %v", found)
	}
}

func TestErasureRejectsBadRequests(t *testing.T) {
	inVirtualTime(t, testErasureRejectsBadRequests)
}

func testErasureRejectsBadRequests(t *testing.T) {
	e := startEraser(t, 1, func(cfg *Config) { cfg.Dir = "" })
	for body, want := range map[string]int{
		``: 400, `{"kind":"person"}`: 400, `{"kind":"person","key":"a","all":true}`: 400, `{"kind":"person","key":"a"}{}`: 400,
		`{"kind":"ring","key":"table"}`: 400, `{"kind":"persno","key":"a"}`: 404,
		`{"kind":"person","key":"a\ud83d"}`: 400, "{\"kind\":\"person\",\"key\":\"a\xff\"}": 400,
	} {
		e.request(http.MethodPost, protocol.ErasuresPath, body, want, nil)
	}
	e.request(http.MethodGet, protocol.ErasuresPath+"?partition=3", "", http.StatusBadRequest, nil)
	e.awaitPending()
}
