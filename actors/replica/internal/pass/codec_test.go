package pass

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

func sampleMessages() []*pb.Message {
	u := proto.Uint64
	return []*pb.Message{
		{
			Type: pb.MsgHeartbeat.Enum(), From: u(1), To: u(2), Term: u(3), LogTerm: u(0), Index: u(0), Commit: u(9),
			Context: []byte("ctx"),
		},
		{
			Type: pb.MsgAppResp.Enum(), From: u(1), To: u(2), Term: u(3), LogTerm: u(2), Index: u(300), Commit: u(0),
			Reject: new(true), RejectHint: u(77),
		},
		{
			Type: pb.MsgApp.Enum(), From: u(1), To: u(2), Term: u(3), LogTerm: u(2), Index: u(10), Commit: u(9),
			Entries: []*pb.Entry{
				{Term: u(3), Index: u(11), Type: pb.EntryNormal.Enum(), Data: []byte("data")},
				{Term: u(3), Index: u(12), Type: pb.EntryConfChangeV2.Enum(), Data: []byte{}},
			},
		},
	}
}

func TestMessagesTravel(t *testing.T) {
	var frame []byte
	want := sampleMessages()
	for i, m := range want {
		frame = AppendMessage(frame, protocol.GroupID(i), m)
	}
	var got []*pb.Message
	err := DecodeMessages(frame, func(p protocol.GroupID, m *pb.Message) {
		if p != protocol.GroupID(len(got)) {
			t.Errorf("message %d arrived for group %d", len(got), p)
		}
		got = append(got, m)
	})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Errorf("received messages differ from the sent ones (-want +got):\n%s", diff)
	}
	for cut := range frame {
		n := 0
		if err := DecodeMessages(frame[:cut], func(protocol.GroupID, *pb.Message) { n++ }); err == nil && n == len(want) {
			t.Errorf("a frame cut at %d was read as whole", cut)
		}
	}
}

func TestLocalMessagesDoNotTravel(t *testing.T) {
	for _, kind := range []pb.MessageType{
		pb.MsgHup, pb.MsgBeat, pb.MsgProp, pb.MsgSnap, pb.MsgStorageAppendResp, pb.MsgTransferLeader, 99,
	} {
		frame := AppendMessage(nil, 1, &pb.Message{Type: &kind, From: proto.Uint64(1), To: proto.Uint64(2)})
		if err := DecodeMessages(frame, func(protocol.GroupID, *pb.Message) { t.Errorf("a %v was delivered", kind) }); err == nil {
			t.Errorf("a %v was read without an error", kind)
		}
	}
}

func FuzzDecodeMessages(f *testing.F) {
	for _, m := range sampleMessages() {
		f.Add(AppendMessage(nil, 7, m))
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		var again []byte
		if DecodeMessages(frame, func(p protocol.GroupID, m *pb.Message) { again = AppendMessage(again, p, m) }) != nil {
			return
		}
		var third []byte
		err := DecodeMessages(again, func(p protocol.GroupID, m *pb.Message) { third = AppendMessage(third, p, m) })
		if err != nil || !bytes.Equal(again, third) {
			t.Errorf("the same messages encode differently: %x, %x: %v", again, third, err)
		}
	})
}

// A small entry does not keep its frame in memory.
func TestSmallEntriesLeaveTheirFrame(t *testing.T) {
	small := make([]byte, 100)
	large := make([]byte, 10_000)
	entries := func(data []byte) *pb.Message {
		term := uint64(3)
		index := uint64(8)
		kind := pb.MsgApp
		to := uint64(1)
		from := uint64(2)
		return &pb.Message{
			Type: &kind, To: &to, From: &from, Term: &term, Index: &index, LogTerm: &term,
			Entries: []*pb.Entry{{Term: &term, Index: new(uint64(9)), Data: data}},
		}
	}
	frame := AppendMessage(AppendMessage(nil, 1, entries(large)), 2, entries(small))
	var got [][]byte
	err := DecodeMessages(frame, func(_ protocol.GroupID, m *pb.Message) { got = append(got, m.GetEntries()[0].GetData()) })
	if err != nil {
		t.Fatal(err)
	}
	if len(got) != 2 || len(got[0]) != len(large) || !bytes.Equal(got[1], small) {
		t.Fatalf("entries of %d and %d bytes", len(got[0]), len(got[1]))
	}
	for i := range frame {
		frame[i] = 0xff
	}
	if got[1][50] != 0 {
		t.Error("the small entry refers to the frame")
	}
	if got[0][50] != 0xff {
		t.Error("the large entry was copied needlessly")
	}
}

func TestFramesShareLargeEntries(t *testing.T) {
	m := sampleMessages()[2]
	large := bytes.Repeat([]byte{7}, shareFrom)
	m.Entries = append(m.Entries, &pb.Entry{Data: large}, &pb.Entry{Data: large[1:]})
	var frame protocol.SpliceBuffer
	spliceMessage(&frame, 1, m, shareFrom)
	if !bytes.Equal(frame.Join(), AppendMessage(nil, 1, m)) {
		t.Error("sharing changes the frame")
	}
	if shared := frame.Len() - len(frame.Own); shared != len(large) {
		t.Errorf("the frame shares %d bytes, want %d", shared, len(large))
	}
}
