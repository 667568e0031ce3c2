package consensus

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

func FuzzDecodeEntry(f *testing.F) {
	f.Add(uint64(7), encodeEntry(&pb.Entry{Term: proto.Uint64(3), Data: []byte("x")}))
	f.Fuzz(func(t *testing.T, index uint64, b []byte) {
		e, err := decodeEntry(index, b)
		if err != nil {
			return
		}
		again, err := decodeEntry(index, encodeEntry(e))
		if err != nil || !proto.Equal(e, again) {
			t.Errorf("%v came back as %v, %v", e, again, err)
		}
	})
}
