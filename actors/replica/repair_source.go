package replica

import (
	"bytes"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// responsePieces is the size of the rows in a response, in pieces of a snapshot.
	responsePieces = 4
	// responseRows limits the number of rows, whatever their size: a link accepts at most 65,536 elements in a
	// message.
	responseRows = 8192
)

// supply answers another node's request for data that is damaged there. It reads only the store, so a replica
// that cannot start still supplies its copy.
func (h *loopHost) supply(node string, ask *messages.RepairRequest) {
	response := &messages.RepairResponse{Group: ask.GetGroup(), Id: ask.GetId()}
	if r := h.replicas[protocol.GroupID(ask.GetGroup())]; r != nil {
		response.HasMaster = r.member.HasMaster()
		if r.state.Stored < ask.GetMinIndex() {
			r.env.Post(&Flush{}) // for the next request
		}
	}
	cfg := &h.node.Cfg
	read := func() {
		if ask.GetLogIndex() > 0 {
			response.LogEntry, _, _ = cfg.Store.Get(rows.LogKey(ask.GetGroup(), ask.GetLogIndex())) // an unreadable entry is missing
			return
		}
		view := cfg.Store.Snapshot()
		err := readRanges(view, ask, response, responsePieces*cfg.Limits.SnapshotChunkBytes)
		if errors.Join(err, view.Close()) != nil {
			response.Applied, response.Ranges = nil, nil // the store reports its own failures
		}
	}
	send := func() { h.members.Network.SendTo(node, response) }
	if cfg.Background != nil {
		h.members.Disk.Background(read, send)
		return
	}
	read()
	send()
}

// readRanges adds about limit bytes of the requested rows to a response, unless the replica is empty.
func readRanges(view rows.Snapshot, ask *messages.RepairRequest, response *messages.RepairResponse, limit int) error {
	value, found, err := view.Get(rows.MetaKey(ask.GetGroup(), rows.MetaApplied))
	if err != nil || !found {
		return err
	}
	applied := &messages.AppliedRow{}
	if err := proto.Unmarshal(value, applied); err != nil || applied.GetIndex() == 0 {
		return err
	}
	response.Applied = applied
	r := &rangeReader{view: view, response: response, bytes: limit, rows: responseRows}
	for _, wanted := range ask.GetRanges() {
		if p := wanted.GetPartition(); p < ask.GetGroup() || p-ask.GetGroup() >= uint64(rows.Count(applied)) {
			continue // a split has moved it
		}
		if err := r.read(wanted); errors.Is(err, rows.ErrStop) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// rangeReader fills a response.
type rangeReader struct {
	view     rows.Snapshot
	response *messages.RepairResponse
	// bytes and rows are the room that is left.
	bytes, rows int
}

// read adds the readable parts of a range. It returns rows.ErrStop if the response is full.
func (r *rangeReader) read(wanted *messages.RowRange) error {
	from, to := apply.Bounds(r.response.GetApplied().GetGeneration(), wanted)
	part := &messages.RowRange{Partition: wanted.GetPartition(), From: wanted.GetFrom()}
	end := func(key []byte) {
		part.To = key
		if bytes.Compare(part.GetFrom(), key) < 0 {
			r.response.Ranges = append(r.response.Ranges, part)
			r.rows--
		}
	}
	err := rows.ScanAround(r.view.Scan, from, to, false, func(key, value []byte) error {
		key = bytes.Clone(rows.RelativeKey(key))
		if r.bytes <= 0 || r.rows <= 0 {
			end(key)
			return rows.ErrStop
		}
		part.Keys = append(part.Keys, key)
		part.Values = append(part.Values, bytes.Clone(value))
		r.bytes, r.rows = r.bytes-len(key)-len(value), r.rows-1
		return nil
	}, func(d rows.Damage) error {
		if bytes.Compare(d.From, from) > 0 {
			end(rows.RelativeKey(d.From))
		}
		part = nil
		if bytes.Compare(d.To, to) < 0 {
			part = &messages.RowRange{Partition: wanted.GetPartition(), From: rows.RelativeKey(d.To)}
		}
		return nil
	})
	if err == nil && part != nil {
		part.To = wanted.GetTo()
		r.response.Ranges = append(r.response.Ranges, part)
		r.rows--
	}
	return err
}
