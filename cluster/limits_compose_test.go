package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A dossier has a list, three texts, messages that nest, and room for bulk. It serves as every sort of message.
type dossier = *descriptorpb.FileDescriptorProto

// strain describes a turn, or all turns of a transaction.
type strain struct {
	ID int
	// Keys are the actors. The first sends to the others atomically.
	Keys []string
	// Tags and Text are the length of the indexed list, and of each indexed string. Zero bytes take twice the room in an index.
	Tags, Text int
	Zeros      bool
	// These are sizes in bytes. Only the first and the last actor have them.
	State, Entry, Send, Timer, Task, Event, Reply int
	// Deep names the part that is nested to Depth.
	Deep            string
	Depth           int
	Forward, Delete bool
}

var (
	dossierWrite   = actors.NewCommand[*wrapperspb.BytesValue, dossier]("dossier", "Write")
	dossierRead    = actors.NewQuery[*emptypb.Empty, *wrapperspb.StringValue]("dossier", "Read")
	dossierReceive = actors.NewCommand[dossier, *emptypb.Empty]("dossier", "Receive")
	dossierEcho    = actors.NewTask[dossier, dossier]("dossier", "Echo")
	dossierPages   = actors.NewBucket[dossier]("pages")
	arrivalAdd     = actors.NewCommand[dossier, *emptypb.Empty]("arrivals", "Add")
	arrivalCount   = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("arrivals", "Count")
)

// part returns a message that names its strain.
func (s strain) part(name string, size int) dossier {
	d := &descriptorpb.FileDescriptorProto{PublicDependency: []int32{int32(s.ID)}, SourceCodeInfo: &descriptorpb.SourceCodeInfo{
		Location: []*descriptorpb.SourceCodeInfo_Location{{LeadingComments: new(strings.Repeat(fmt.Sprint(s.ID%10), size))}},
	}}
	for i := 1; s.Deep == name && i < s.Depth; i++ {
		d.MessageType = []*descriptorpb.DescriptorProto{{NestedType: d.MessageType}}
	}
	return d
}

func (s strain) state(size int) dossier {
	fill := "x"
	if s.Zeros {
		fill = "\x00"
	}
	d := s.part("state", size)
	text := strings.Repeat(fill, s.Text)
	d.Name, d.Package, d.Syntax = &text, &text, &text
	d.Dependency = []string{fmt.Sprint("s", s.ID)}
	for i := 1; i < s.Tags; i++ {
		d.Dependency = append(d.Dependency, fmt.Sprint(s.ID, ".", i, text))
	}
	return d
}

func (s strain) request() *wrapperspb.BytesValue {
	text, _ := json.Marshal(s)
	return wrapperspb.Bytes(text)
}

// isBulky reports whether an actor has the strain's sizes, and its effects besides the state.
func (s strain) isBulky(key string) bool { return key == s.Keys[0] || key == s.Keys[len(s.Keys)-1] }

func writeDossier(tx *actors.Tx[dossier], request *wrapperspb.BytesValue) (dossier, error) {
	var s strain
	if err := json.Unmarshal(request.GetValue(), &s); err != nil {
		return nil, err
	}
	key := tx.Actor().Key
	tx.State = s.state(0)
	if s.isBulky(key) {
		tx.State = s.state(s.State)
		dossierPages.Put(tx, "page", s.part("entry", s.Entry))
		arrivalAdd.Send(tx, "{a}", s.part("send", s.Send))
		tx.Emit(s.part("event", s.Event))
		if !s.Delete {
			dossierReceive.Schedule(tx, s.part("timer", s.Timer), actors.In(time.Millisecond))
			dossierEcho.Go(tx, s.part("task", s.Task), dossierReceive)
		}
	}
	if s.Delete {
		tx.Delete()
	}
	if key == s.Keys[0] {
		for i, other := range s.Keys[1:] {
			if s.Forward && i == len(s.Keys)-2 {
				return dossierWrite.Forward(tx, other, request)
			}
			dossierWrite.Send(tx, other, request, actors.Atomic())
		}
	}
	if !s.isBulky(key) {
		return nil, nil
	}
	return s.part("reply", s.Reply), nil
}

func strainedBehaviors() []*actors.Behavior {
	options := []actors.Option{
		actors.MaxState(actors.TurnBytesMax), actors.MaxReply(actors.TurnBytesMax),
		actors.MaxValue(actors.TurnBytesMax), actors.MaxEffects(actors.TurnBytesMax),
		actors.On(dossierWrite, writeDossier),
		actors.On(dossierReceive, func(tx *actors.Tx[dossier], d dossier) (*emptypb.Empty, error) {
			arrivalAdd.Send(tx, "{a}", &descriptorpb.FileDescriptorProto{})
			return nil, nil
		}),
		actors.Do(dossierEcho, func(_ context.Context, d dossier) (dossier, error) { return d, nil }),
		actors.Read(dossierRead, func(v actors.View[dossier], _ *emptypb.Empty) (*wrapperspb.StringValue, error) {
			page, _ := dossierPages.Get(v, "page")
			return wrapperspb.String(dossierContent{summary(v.State), summary(page)}.String()), nil
		}),
	}
	for fields := range strings.FieldsSeq("- n p s np ns pn ps sn sp nps nsp pns psn snp spn") {
		var more []string
		for _, letter := range strings.Trim(fields, "-") {
			more = append(more, map[rune]string{'n': "name", 'p': "package", 's': "syntax"}[letter])
		}
		options = append(options, actors.Index("dependency", more...))
	}
	return []*actors.Behavior{actors.Define("dossier", options...), actors.Define("arrivals",
		actors.On(arrivalAdd, func(tx *actors.Tx[*wrapperspb.Int64Value], _ dossier) (*emptypb.Empty, error) {
			tx.State.Value++
			return nil, nil
		}),
		actors.Read(arrivalCount, func(v actors.View[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			return v.State, nil
		}),
	)}
}

func summary(d dossier) string {
	if proto.Size(d) == 0 {
		return ""
	}
	return fmt.Sprint(d.GetPublicDependency(), proto.Size(d))
}

// dossierContent has the summaries of an actor's state and bucket entry.
type dossierContent struct{ state, page string }

func (c dossierContent) String() string { return c.state + "|" + c.page }

// strainedCluster is three nodes with the default limits, and what they have acknowledged.
type strainedCluster struct {
	*Local
	t        *testing.T
	contents map[string]dossierContent
	// written is the strain that each actor's state comes from.
	written  map[string]int
	events   map[string][]string
	arrivals int64
}

// oversizeLog fails a test if a node writes or drops a message that is too large for a link.
type oversizeLog struct{ t *testing.T }

func (l oversizeLog) Write(line []byte) (int, error) {
	if text := string(line); strings.Contains(text, "never be sent") || strings.Contains(text, "very large log entry") {
		l.t.Error(text)
	}
	return len(line), nil
}

func strainedConfig(t *testing.T) Config {
	cfg := testConfig(t)
	cfg.Behaviors = strainedBehaviors()
	cfg.Partitions = 4
	cfg.Dir = t.TempDir()
	cfg.Logger = slog.New(slog.NewTextHandler(oversizeLog{t}, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return cfg
}

func startStrained(t *testing.T, cfg Config) *strainedCluster {
	return &strainedCluster{
		Local: startLocal(t, 3, cfg), t: t, contents: map[string]dossierContent{}, written: map[string]int{}, events: map[string][]string{},
	}
}

func (c *strainedCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// run reports whether a strain has committed. Another actor of the same partition must be served at once, in either case.
func (c *strainedCluster) run(s strain) bool {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
	defer cancel()
	client := c.Nodes()[s.ID%3].Client()
	reply, err := dossierWrite.Call(ctx, client, s.Keys[0], s.request())
	if err != nil && actors.CodeOf(err) != actors.CodeFailed {
		c.t.Fatalf("%+v: %v", s, err)
	}
	if _, err := arrivalAdd.Call(ctx, client, "{a}bystander", nil); err != nil {
		c.t.Fatalf("another actor, after %+v: %v", s, err)
	}
	for _, key := range s.Keys {
		if _, known := c.contents[key]; !known {
			c.contents[key] = dossierContent{} // a refusal must not create it
		}
	}
	if err != nil {
		c.t.Logf("strain %d: %s", s.ID, strings.ReplaceAll(err.Error(), "kkkk", ""))
		return false
	}
	if text, err := protocol.JSON(reply); err != nil || !json.Valid(text) || summary(reply) != summary(s.part("reply", s.Reply)) {
		c.t.Errorf("%+v: the reply is %s, and its JSON form has the error %v", s, summary(reply), err)
	}
	for _, key := range s.Keys {
		content := dossierContent{summary(s.state(0)), c.contents[key].page}
		if s.isBulky(key) {
			content = dossierContent{summary(s.state(s.State)), summary(s.part("entry", s.Entry))}
			c.events[key] = append(c.events[key], summary(s.part("event", s.Event)))
			c.arrivals++
		}
		c.contents[key], c.written[key] = content, s.ID
		if s.Delete {
			c.contents[key] = dossierContent{}
			delete(c.written, key)
		} else if s.isBulky(key) {
			c.arrivals += 2
		}
	}
	c.awaitArrivals() // a later deletion would cancel the timer
	return true
}

func (c *strainedCluster) awaitArrivals() {
	c.t.Helper()
	testkit.Poll{Every: 20 * time.Millisecond, Within: patience}.UntilNil(c.t, "sends, timers and tasks", func() error {
		n, err := arrivalCount.Call(c.t.Context(), c.Nodes()[0].Client(), "{a}", nil)
		if err == nil && n.GetValue() != c.arrivals {
			err = fmt.Errorf("%d have arrived, want %d", n.GetValue(), c.arrivals)
		}
		return err
	})
}

// check reads everything that was acknowledged.
func (c *strainedCluster) check() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	client := c.Nodes()[0].Client()
	byStrain := map[int][]string{}
	for _, key := range slices.Sorted(maps.Keys(c.contents)) {
		if got, err := dossierRead.Call(ctx, client, key, nil); err != nil || got.GetValue() != c.contents[key].String() {
			c.t.Errorf("%.20s has %q, want %q (%v)", key, got.GetValue(), c.contents[key], err)
		}
		if id, exists := c.written[key]; exists {
			byStrain[id] = append(byStrain[id], key)
		}
	}
	for id, want := range byStrain {
		var got []string
		for a, err := range actors.Find(ctx, client, "dossier", "dependency = ?", fmt.Sprint("s", id)) {
			c.must(err)
			got = append(got, a.GetKey())
		}
		if !slices.Equal(got, want) {
			c.t.Errorf("the index has %d actors of strain %d, want %d", len(got), id, len(want))
		}
	}
	for key, want := range c.events {
		for event, err := range actors.Watch(ctx, client, "dossier", key, actors.FromStart) {
			d := &descriptorpb.FileDescriptorProto{}
			c.must(err)
			c.must(event.Decode(d))
			if summary(d) != want[0] {
				c.t.Errorf("%.20s has the event %s, want %s", key, summary(d), want[0])
			}
			want = want[1:]
			if len(want) == 0 {
				break
			}
		}
	}
	c.awaitArrivals()
}

// keysOf returns keys of the greatest length. Those with the tag share a partition.
func keysOf(tag string, n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("%s%02d%s", tag, i, strings.Repeat("k", actors.KeyBytesMax-len(tag)-2)))
	}
	return keys
}

var strains = rapid.Custom(func(t *rapid.T) strain {
	of := func(name string, values ...int) int { return rapid.SampledFrom(values).Draw(t, name) }
	s := strain{
		Keys: keysOf(rapid.SampledFrom([]string{"{a}", ""}).Draw(t, "tag"), of("actors", 1, 2, 3, actors.TransactionActorsMax)),
		Tags: of("tags", 100, 1, 101), Text: of("text", 513, 1), Zeros: rapid.Bool().Draw(t, "zeros"),
		Deep:    rapid.SampledFrom([]string{"state", "entry", "send", "timer", "task", "event", "reply"}).Draw(t, "deep"),
		Depth:   of("depth", actors.DepthMax, actors.RequestDepthMax+1, 1, actors.DepthMax, 10_001),
		Forward: rapid.Bool().Draw(t, "forward"), Delete: of("delete", 0, 0, 0, 1) == 1,
	}
	// Up to three parts share a total that is near a limit.
	left := of("total", actors.TurnBytesMax/2-64<<10, actors.TurnBytesMax-64<<10, 1<<20, 500<<10, actors.TurnBytesMax)
	sizes := rapid.Permutation([]*int{&s.State, &s.Entry, &s.Send, &s.Timer, &s.Task, &s.Event, &s.Reply}).Draw(t, "parts")
	for _, size := range sizes[:2] {
		*size = left / of("share", 2, 1, 8)
		left -= *size
	}
	*sizes[2] = left
	return s
})

// Turns and transactions reach several limits at once. Each commits and can be read after a restart, or is refused without any
// effect. Other actors don't notice.
func TestLimitsCompose(t *testing.T) {
	testkit.Slow(t)
	runInVirtualTime(t, "edges", func(t *testing.T) {
		cfg := strainedConfig(t)
		c := startStrained(t, cfg)
		id := 0
		want := func(commits bool, s strain) {
			t.Helper()
			id++
			s.ID = id
			if c.run(s) != commits {
				t.Errorf("%+v: committed is %t", s, !commits)
			}
		}
		// The index entries of this transaction don't fit into one log entry.
		want(true, strain{Keys: keysOf("{a}", 6), Tags: 100, Text: 513})
		want(false, strain{Keys: keysOf("{a}", 1), Tags: 100, Text: 513, State: 10 << 20})
		want(false, strain{Keys: keysOf("{a}", 2), Tags: 100, Text: 513, Zeros: true, Reply: 7 << 20, Forward: true})
		want(true, strain{Keys: keysOf("{a}", 6), Delete: true})
		for _, part := range []string{"state", "entry", "send", "timer", "task", "event", "reply"} {
			want(true, strain{Keys: keysOf("{a}"+part, 1), Deep: part, Depth: actors.DepthMax})
			want(false, strain{Keys: keysOf("{a}"+part, 2), Deep: part, Depth: actors.DepthMax + 1})
		}
		c.restartAndCheck(cfg)
	})
	seeds := 1
	if os.Getenv("LONG") != "" {
		seeds = 12
	}
	for seed := range seeds {
		runInVirtualTime(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			cfg := strainedConfig(t)
			c := startStrained(t, cfg)
			for id := range 6 {
				s := strains.Example(100*seed + id)
				s.ID = id
				c.run(s)
			}
			c.restartAndCheck(cfg)
		})
	}
}

func (c *strainedCluster) restartAndCheck(cfg Config) {
	c.must(c.Kill())
	c.Local = startLocal(c.t, 3, cfg)
	c.check()
}

// Release 0.7.0 could write an entry that no link carried. It stayed at the end of its master's log, and the group stood still.
func TestGroupContinuesAfterAnOversizedEntry(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, func(t *testing.T) {
		cfg := strainedConfig(t)
		c := startStrained(t, cfg)
		s := strain{ID: 1, Keys: keysOf("{a}", 2), Tags: 2}
		c.run(s)
		c.must(c.Kill())
		// Whichever node becomes the master has such an entry.
		d := &disks{t: t}
		for i, name := range c.Names() {
			d.dirs = append(d.dirs, filepath.Join(cfg.Dir, name))
			d.corrupt(i, func(store *storage.Store) []rows.Op {
				return appendOversized(t, store, ring.Partition("dossier", s.Keys[0], uint32(cfg.Partitions)), uint64(i+1))
			})
		}
		c.Local = startLocal(t, 3, cfg)
		s.ID++
		if !c.run(s) {
			t.Error("the group has refused a transaction")
		}
		c.check()
	})
}

// appendOversized returns the writes that add an entry of 22 MB, and of a later term, to the log with a partition.
func appendOversized(t *testing.T, store *storage.Store, partition, laterTerm uint64) []rows.Op {
	replicas, err := rows.List(store)
	if err != nil {
		t.Fatal(err)
	}
	replicas = slices.DeleteFunc(replicas, func(r *messages.ReplicaRow) bool { return r.GetPartition() > partition })
	log, err := replica.ReadShelved(store, replicas[len(replicas)-1])
	if err != nil {
		t.Fatal(err)
	}
	e := &messages.Entry{Term: log.Term + laterTerm}
	for i := range 11_000 {
		key := rows.IndexEntryKey("dossier", fmt.Appendf(nil, "%2000d", i))
		e.Indexes = append(e.Indexes, &messages.IndexChange{Operation: messages.IndexOperation_INDEX_OPERATION_DELETE, Key: key})
	}
	entry := rows.EncodeLogEntry(e.GetTerm(), 0, rows.PutMessage(nil, e).Value)
	// Raft's HardState has the term in field 1, and the commit index in field 3.
	hardState := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), e.GetTerm())
	hardState = protowire.AppendVarint(protowire.AppendTag(hardState, 3, protowire.VarintType), log.Commit)
	return []rows.Op{
		{Kind: rows.Put, Key: rows.LogKey(log.Partition, log.Last+1), Value: entry},
		{Kind: rows.Put, Key: rows.MetaKey(log.Partition, rows.MetaHardState), Value: hardState},
	}
}
