package pass

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Raft's messages between nodes are packed into frames, in a format of our own: protobuf
// costs several times more for the small messages that raft sends by the thousand. A frame
// is a sequence of
//
//	uvarint group
//	byte    type          (raft's MessageType)
//	byte    flags         (reject, context, entries)
//	uvarint from, to, term, logTerm, index, commit
//	uvarint rejectHint                   if reject
//	uvarint length, bytes context        if context
//	uvarint count                        if entries, then for each
//	    uvarint term; byte type; uvarint length, bytes data
//
// An entry's index follows from the message's. Snapshots do not travel here.
const (
	flagReject  = 1 << 0
	flagContext = 1 << 1
	flagEntries = 1 << 2
)

// entriesMax limits the entries of one decoded message: a frame that claims more is
// rejected before memory is allocated.
const entriesMax = 1 << 16

// copyShare decides which entries are copied out of their frame: those below a quarter of it. So an
// entry keeps at most four times its own size in memory.
const copyShare = 4

var errFrame = errors.New("malformed raft frame")

// AppendMessage adds one message of a group to a frame.
func AppendMessage(b []byte, g protocol.GroupID, m *pb.Message) []byte {
	frame := protocol.SpliceBuffer{Own: b}
	spliceMessage(&frame, g, m, math.MaxInt)
	return frame.Own
}

// spliceMessage adds one message of a group to a frame. The frame shares the data of entries that
// have at least shareFrom bytes.
func spliceMessage(frame *protocol.SpliceBuffer, g protocol.GroupID, m *pb.Message, shareFrom int) {
	frame.Own = appendHeader(frame.Own, g, m)
	for _, e := range m.GetEntries() {
		data := e.GetData()
		frame.Own = append(binary.AppendUvarint(frame.Own, e.GetTerm()), byte(e.GetType()))
		frame.Own = binary.AppendUvarint(frame.Own, uint64(len(data)))
		if len(data) >= shareFrom {
			frame.Share(data)
		} else {
			frame.Own = append(frame.Own, data...)
		}
	}
}

// appendHeader appends what precedes the entries of a message.
func appendHeader(b []byte, g protocol.GroupID, m *pb.Message) []byte {
	b = binary.AppendUvarint(b, g.First())
	var flags byte
	if m.GetReject() {
		flags |= flagReject
	}
	if len(m.GetContext()) > 0 {
		flags |= flagContext
	}
	if len(m.GetEntries()) > 0 {
		flags |= flagEntries
	}
	b = append(b, byte(m.GetType()), flags)
	b = binary.AppendUvarint(b, m.GetFrom())
	b = binary.AppendUvarint(b, m.GetTo())
	b = binary.AppendUvarint(b, m.GetTerm())
	b = binary.AppendUvarint(b, m.GetLogTerm())
	b = binary.AppendUvarint(b, m.GetIndex())
	b = binary.AppendUvarint(b, m.GetCommit())
	if flags&flagReject != 0 {
		b = binary.AppendUvarint(b, m.GetRejectHint())
	}
	if flags&flagContext != 0 {
		b = appendBytes(b, m.GetContext())
	}
	if flags&flagEntries != 0 {
		b = binary.AppendUvarint(b, uint64(len(m.GetEntries())))
	}
	return b
}

// DecodeMessages calls deliver for each message of a frame. The messages refer to the
// frame's bytes, which must not change any longer. Only entries that are a small part of
// their frame are copied: they stay in memory for long and would keep the whole frame
// there.
func DecodeMessages(frame []byte, deliver func(g protocol.GroupID, m *pb.Message)) error {
	r := reader{b: frame, whole: len(frame)}
	for len(r.b) > 0 && r.err == nil {
		g, m := r.message()
		if r.err != nil {
			break
		}
		deliver(g, m)
	}
	return r.err
}

// reader reads values from the front of a frame; after an error all are zero.
type reader struct {
	whole int // bytes of the frame
	b     []byte
	err   error
}

// decodedMessage holds a message and its numbers in one allocation.
type decodedMessage struct {
	m                                            pb.Message
	kind                                         pb.MessageType
	from, to, term, logTerm, index, commit, hint uint64
	reject                                       bool
}

func (r *reader) message() (protocol.GroupID, *pb.Message) {
	g := protocol.GroupID(r.uvarint())
	f := &decodedMessage{kind: pb.MessageType(r.byte())}
	flags := r.byte()
	f.from = r.uvarint()
	f.to = r.uvarint()
	f.term = r.uvarint()
	f.logTerm = r.uvarint()
	f.index = r.uvarint()
	f.commit = r.uvarint()
	m := &f.m
	m.Type = &f.kind
	m.From = &f.from
	m.To = &f.to
	m.Term = &f.term
	m.LogTerm, m.Index, m.Commit = &f.logTerm, &f.index, &f.commit
	if flags&flagReject != 0 {
		f.reject = true
		f.hint = r.uvarint()
		m.Reject, m.RejectHint = &f.reject, &f.hint
	}
	if flags&flagContext != 0 {
		m.Context = r.bytes()
	}
	if flags&flagEntries != 0 {
		m.Entries = r.entries(f.index)
	}
	if r.err == nil && !isRemote(f.kind) {
		r.err = fmt.Errorf("%w: message type %d does not travel between nodes", errFrame, f.kind)
	}
	return g, m
}

func (r *reader) entries(after uint64) []*pb.Entry {
	n := r.uvarint()
	if n > entriesMax || n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	type fixedEntry struct {
		e           pb.Entry
		term, index uint64
		kind        pb.EntryType
	}
	all := make([]fixedEntry, n)
	entries := make([]*pb.Entry, n)
	for i := range all {
		f := &all[i]
		f.term = r.uvarint()
		f.index = after + 1 + uint64(i)
		f.kind = pb.EntryType(r.byte())
		f.e.Term, f.e.Index, f.e.Type = &f.term, &f.index, &f.kind
		f.e.Data = r.bytes()
		if len(f.e.Data) > 0 && len(f.e.Data) < r.whole/copyShare {
			f.e.Data = bytes.Clone(f.e.Data)
		}
		entries[i] = &f.e
	}
	return entries
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) byte() byte {
	if len(r.b) == 0 {
		r.fail()
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

func (r *reader) bytes() []byte {
	n := r.uvarint()
	if n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	return v
}

func (r *reader) fail() {
	if r.err == nil {
		r.err = errFrame
	}
	r.b = nil
}

func appendBytes(b, v []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(v))), v...)
}

// isRemote reports whether a message of that type may come from another node.
func isRemote(t pb.MessageType) bool {
	switch t {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp,
		pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgTimeoutNow, pb.MsgReadIndex, pb.MsgReadIndexResp:
		return true
	default:
		return false
	}
}
