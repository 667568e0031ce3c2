package consensus

import (
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// pieces makes the stream of a snapshot at 50 from replica 1 to replica 2.
func pieces(t *testing.T, parts ...[]*messages.Row) []*messages.SnapshotChunk {
	t.Helper()
	m, err := proto.Marshal(&pb.Message{
		Type: new(pb.MsgSnap), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(3)),
		Snapshot: &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(50)), Term: new(uint64(3))}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var list []*messages.SnapshotChunk
	var at mark
	for i, r := range parts {
		c := &messages.SnapshotChunk{
			FromReplica: 1, ToReplica: 2, Term: 3, Index: 50, Attempt: 7, Number: uint64(i), Rows: r,
			Checksum: rows.Checksum(r),
		}
		at.rows += uint64(len(r))
		at.checksum = rows.RunningChecksum(at.checksum, c.Checksum)
		list = append(list, c)
	}
	last := list[len(list)-1]
	last.Last, last.RaftMessage, last.Applied = true, m, &messages.AppliedRow{Index: 50}
	last.TotalRows, last.TotalChecksum = at.rows, at.checksum
	return list
}

func row(key, value string) *messages.Row {
	return &messages.Row{Key: []byte(key), Value: []byte(value)}
}

// TestIncomingRefusesDamage damages a stream on its way. Raft must get only a snapshot that arrived
// intact.
func TestIncomingRefusesDamage(t *testing.T) {
	tests := []struct {
		name   string
		damage func(stream []*messages.SnapshotChunk) []*messages.SnapshotChunk
		want   string // part of the error; empty: it is fine
	}{
		{"none", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk { return s }, ""},
		{"a value", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[1].Rows[0].Value[0] ^= 1
			return s
		}, "piece 1 has checksum"},
		{"a byte moves from value to key", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[0].Rows[0] = row("a1", "")
			return s
		}, "piece 0 has checksum"},
		{"a row is gone", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[0].Rows = s[0].Rows[:1]
			return s
		}, "piece 0 has checksum"},
		{"a piece is gone", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			return append(s[:1:1], s[2:]...)
		}, "3 rows with checksum"},
		{"two pieces change places", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[0], s[1] = s[1], s[0]
			return s
		}, "out of order"},
		{"a piece is from another stream", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[1].Rows[0] = row("c", "9")
			s[1].Checksum = rows.Checksum(s[1].GetRows())
			return s
		}, "4 rows with checksum"},
		{"the applied row is another", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[2].Applied.Index = 49
			return s
		}, "belongs to another snapshot"},
		{"the message to raft is garbage", func(s []*messages.SnapshotChunk) []*messages.SnapshotChunk {
			s[2].RaftMessage = []byte{0xff}
			return s
		}, "decode raft's message"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			stream := test.damage(pieces(t, []*messages.Row{row("a", "1"), row("b", "2")},
				[]*messages.Row{row("c", "3")}, []*messages.Row{row("d", "4")}))
			in := &incoming{from: 1, index: 50, attempt: attempt{3, 7}}
			var m *pb.Message
			var err error
			for _, c := range stream {
				m, err = in.take(c, 2)
				if err != nil {
					break
				}
			}
			if test.want == "" && (err != nil || m == nil) {
				t.Fatalf("got %v and the error %v, want raft's message", m, err)
			}
			if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("got the error %v, want one about %q", err, test.want)
			}
		})
	}
}

// TestAttemptsAreOrdered compares streams of one master and of two.
func TestAttemptsAreOrdered(t *testing.T) {
	order := []attempt{{1, 1}, {1, 2}, {2, 1}, {3, 1}, {3, 9}}
	for i, a := range order {
		for j, b := range order {
			want := i < j
			if got := a.before(b); got != want {
				t.Errorf("%v before %v: %v, want %v", a, b, got, want)
			}
		}
	}
}
