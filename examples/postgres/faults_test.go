//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
)

// oddRooms is an export with keys and texts that are hard for SQL.
var oddRooms = strings.Join([]string{
	`{"kind":"room","key":"'); DROP TABLE \"room\"; -- {x} \\ ü","version":1,"entries":4,` +
		`"state":{"members":["a\u0000b","\\u0000","😀"],"posts":"18446744073709551615"}}`,
	`{"kind":"room","key":"'); DROP TABLE \"room\"; -- {x} \\ ü","bucket":"posts","entry_base64":"AP8=","value":{"text":"\u0000"}}`,
	`{"kind":"room","key":"'); DROP TABLE \"room\"; -- {x} \\ ü","bucket":"posts","entry":"empty","value":{}}`,
	`{"kind":"room","key":"'); DROP TABLE \"room\"; -- {x} \\ ü","bucket":"posts","entry":"unknown field","value_base64":"+AEB"}`,
	`{"kind":"room","key":"'); DROP TABLE \"room\"; -- {x} \\ ü","bucket":"untyped","entry":"a","value_base64":"CAE="}`,
	`{"kind":"room","key":"` + strings.Repeat("k", actors.KeyBytesMax) + `","version":1,"state":{"posts":"1"}}`,
}, "\n")

// hugeRoom returns the export of a room whose bucket takes several batches, and overflows the smallest backlog.
func hugeRoom(key string) string {
	const entries = 4000
	var text strings.Builder
	fmt.Fprintf(&text, `{"kind":"room","key":%q,"version":1,"entries":%d,"state":{"posts":"1"}}`+"\n", key, entries)
	for i := range entries {
		fmt.Fprintf(&text, `{"kind":"room","key":%q,"bucket":"posts","entry":"%05d","value":{"text":"%0300d"}}`+"\n", key, i, i)
	}
	return text.String()
}

// chatter changes and deletes rooms until it is stopped.
type chatter struct {
	posts atomic.Int64
	stop  func()
}

func startChatter(c *testCluster) *chatter {
	calls := c.dial()
	running := &sync.WaitGroup{}
	ctx, cancel := context.WithCancel(c.t.Context())
	ch := &chatter{stop: func() { cancel(); running.Wait() }}
	for seed := range uint64(4) {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, 0))
			// Calls may fail: the export shows what they did. None is canceled, so none runs after the end.
			for calling := context.WithoutCancel(ctx); ctx.Err() == nil; {
				key := fmt.Sprint("chat-", random.IntN(100))
				if random.IntN(10) == 0 {
					actors.Delete(calling, calls, "room", key)
					continue
				}
				room.Join.Call(calling, calls, key, &roompb.JoinRequest{Member: "ann"})
				if _, err := room.Say.Call(calling, calls, key, &roompb.PostRequest{Author: "ann", Text: "hello"}); err == nil {
					ch.posts.Add(1)
				}
			}
		})
	}
	return ch
}

// await waits for some more posts.
func (ch *chatter) await(t *testing.T) {
	want := ch.posts.Load() + 200
	eventually(t, func() error {
		if got := ch.posts.Load(); got < want {
			return fmt.Errorf("%d posts, want %d", got, want)
		}
		return nil
	})
}

func TestMirrorEqualsExportAfterFaults(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.startCluster(3, 8)
	adapter := s.startAdapter()
	load := func(name, export string) { c.ringmaster("import", s.write(name, export), "--replace") }
	load("old.jsonl", hugeRoom("old"))
	for _, key := range []string{"erased", "vanished", "restored"} {
		c.ringmaster("call", "room/"+key, "Join", `{"member":"bob"}`)
	}
	ch := startChatter(c)
	defer ch.stop()
	ch.await(t)
	c.createFeed("room", "--backlog", "1MiB")
	delivered := 0
	progress := func() {
		ch.await(t)
		delivered = c.awaitStatus("room", "more deliveries", func(s feedStatus) bool { return s.Delivered > delivered }).Delivered
	}
	for i, other := range []*process{adapter, s.postgres, adapter} {
		c.nodes[i].kill()
		ch.await(t)
		c.nodes[i].start()
		progress()
		other.kill()
		other.start()
		progress()
	}
	load("odd.jsonl", oddRooms)
	c.ringmaster("backup", "create", "early.tar")
	c.ringmaster("call", "room/restored", "Post", `{"author":"bob","text":"damage"}`)
	c.ringmaster("actor", "restore", "room/restored", "--from", "early.tar", "--yes")
	c.ringmaster("actor", "erase", "room/erased", "--yes")
	ch.stop()
	before := c.compareWithExport("after crashes")

	// The deletion is lost with the backlog of its partition, which the tag selects.
	s.postgres.kill()
	c.ringmaster("actor", "delete", "room/vanished", "--yes")
	load("new.jsonl", hugeRoom("{vanished} new"))
	c.ringmaster("actor", "delete", "room/old", "--yes")
	s.postgres.start()
	s.awaitPostgres()
	if after := c.compareWithExport("after an overflow"); after.Gaps <= before.Gaps {
		t.Errorf("the feed reports %d gaps before the overflow, and %d after it", before.Gaps, after.Gaps)
	}

	if _, err := s.pool.Exec(t.Context(), "DROP TABLE ringmaster.room"); err != nil {
		t.Fatal(err)
	}
	c.ringmaster("subscription", "resend", "room", "all")
	c.compareWithExport("after the loss of a table")

	for _, node := range c.nodes {
		node.kill()
	}
	restored := s.startCluster(1, 3)
	restored.ringmaster("restore", "early.tar")
	restored.ringmaster("subscription", "resume", "room")
	restored.compareWithExport("after a restore to an earlier time, with fewer partitions")
}

// exportedRow is a line of an export, or a row of the mirror.
type exportedRow struct {
	Key, Bucket string
	Entry       string
	EntryBase64 []byte `json:"entry_base64"`
	Version     int64
	State       map[string]any
	Value       map[string]any
	StateBinary []byte `json:"state_base64"`
	ValueBinary []byte `json:"value_base64"`
}

func rowsByKey(t testing.TB, lines [][]byte) map[string]exportedRow {
	rows := map[string]exportedRow{}
	for _, line := range lines {
		var r exportedRow
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		rows[r.Key+"/"+r.Bucket+"/"+r.Entry+base64.StdEncoding.EncodeToString(r.EntryBase64)] = r
	}
	return rows
}

// mirrorAsExport selects the mirror's rows as lines of an export.
const mirrorAsExport = `
SELECT json_build_object('key', key, 'version', behavior_version, 'state', coalesce(state_text::json, state::json),
	'state_base64', encode(state_binary, 'base64'))::text FROM ringmaster.room
UNION ALL
SELECT json_build_object('key', key, 'bucket', bucket, 'entry', entry_text,
	'entry_base64', CASE WHEN entry_text IS NULL THEN encode(entry, 'base64') END,
	'value', coalesce(value_text::json, value::json), 'value_base64', encode(value_binary, 'base64'))::text FROM ringmaster_entries.room`

// compareWithExport requires the mirror to be right as soon as the feed reports that it is up to date.
func (c *testCluster) compareWithExport(when string) feedStatus {
	c.t.Helper()
	exported := bytes.Split(bytes.TrimSpace(c.ringmaster("export", "room", "--quiet")), []byte("\n"))
	status := c.awaitFeed("room")
	rows, _ := c.pool.Query(c.t.Context(), mirrorAsExport)
	mirrored, err := pgx.CollectRows(rows, pgx.RowTo[[]byte])
	if err != nil {
		c.t.Fatal(err)
	}
	if diff := cmp.Diff(rowsByKey(c.t, exported), rowsByKey(c.t, mirrored)); diff != "" {
		c.t.Fatalf("%s, the mirror differs from the export (-export +mirror):\n%.5000s", when, diff)
	}
	c.t.Logf("%s: %d equal rows, %+v", when, len(mirrored), status)
	return status
}
