//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"sync"

	"google.golang.org/grpc"

	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// streams has one gRPC stream of calls to each node. The ID of a call is the number of its caller.
type streams struct {
	*run
	// route sends each call to the node that last answered its key, as docs/guides/clients.md advises.
	route bool
	// ready signals for each node that calls are waiting.
	ready [nodeCount]chan struct{}

	mu      sync.Mutex
	waiting [nodeCount][]*batchpb.Call
	// open has the current call of each caller, and masters the node of each key; -1: unknown.
	open    []openCall
	masters []int8
}

type openCall struct {
	key  int
	done func(error)
}

func writeStreams(route bool) func(*run) error {
	return func(r *run) error {
		conns, err := dialGRPC(r, nodeCount)
		if err != nil {
			return err
		}
		s := &streams{run: r, route: route, open: make([]openCall, r.callers), masters: slices.Repeat([]int8{-1}, r.keys)}
		for node, conn := range conns {
			desc := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
			stream, err := conn.NewStream(r.ctx, desc, "/ringmaster.batch.BatchService/Stream")
			if err != nil {
				return err
			}
			s.ready[node] = make(chan struct{}, 1)
			go s.send(stream, node)
			go func() { r.fail(s.receive(stream)) }()
		}
		for id := range r.callers {
			r.load.Chain(func(done func(error)) { s.start(id, done) })
		}
		return nil
	}
}

// start queues a caller's next write.
func (s *streams) start(id int, done func(error)) {
	key, node := s.randomKey(), id%nodeCount
	call := &batchpb.Call{
		Id: uint64(id), Kind: "register", Key: strconv.Itoa(key), Method: "Write", Payload: writeRequest(s.randomValue()),
		TimeoutMs: uint32(callTimeout.Milliseconds()),
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.route && s.masters[key] >= 0 {
		node = int(s.masters[key])
	}
	s.open[id] = openCall{key, done}
	s.waiting[node] = append(s.waiting[node], call)
	select {
	case s.ready[node] <- struct{}{}:
	default:
	}
}

// send puts all calls that are waiting for a node into as few messages as possible.
func (s *streams) send(stream grpc.ClientStream, node int) {
	for {
		select {
		case <-s.ready[node]:
		case <-stream.Context().Done():
			return // receive returns the reason
		}
		s.mu.Lock()
		calls := s.waiting[node]
		s.waiting[node] = nil
		s.mu.Unlock()
		for part := range slices.Chunk(calls, callsPerMessage(s.size)) {
			_ = stream.SendMsg(&batchpb.StreamRequest{Calls: part}) // an error ends the stream
		}
	}
}

// receive ends calls until the stream or a call fails.
func (s *streams) receive(stream grpc.ClientStream) error {
	for {
		var response batchpb.StreamResponse
		if err := stream.RecvMsg(&response); err != nil {
			return err
		}
		for _, result := range response.GetResults() {
			if e := result.GetError(); e != nil {
				return fmt.Errorf("%s: %s", e.GetCode(), e.GetMessage())
			}
			s.mu.Lock()
			call := s.open[result.GetId()]
			s.masters[call.key] = int8(slices.Index(nodeNames[:], result.GetNode()))
			s.mu.Unlock()
			call.done(nil)
		}
	}
}
