//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// streams has one gRPC stream of calls to each node. The ID of a call is the number of its caller.
type streams struct {
	callers []*caller
	// route sends each call to the node that last answered its key, as docs/guides/clients.md advises.
	route bool
	// ready signals for each node that calls are waiting.
	ready [nodeCount]chan struct{}

	mu      sync.Mutex
	waiting [nodeCount][]*batchpb.Call
	// keys has the current key of each caller, and masters the node of each key; -1: unknown.
	keys    []int
	masters []int8
}

func writeStreams(route bool) func(context.Context, []string, []*caller) error {
	return func(ctx context.Context, addresses []string, callers []*caller) error {
		s := &streams{callers: callers, route: route, keys: make([]int, len(callers)), masters: slices.Repeat([]int8{-1}, callers[0].keys)}
		for node := range s.ready {
			s.ready[node] = make(chan struct{}, 1)
		}
		for id := range callers {
			s.start(id)
		}
		err := withGRPC(addresses, nodeCount, func(conns []*grpc.ClientConn) error { return s.run(ctx, conns) })
		if errors.Is(err, errStopped) {
			return nil
		}
		return err
	}
}

// errStopped ends all streams when the load has stopped.
var errStopped = errors.New("the load has stopped")

func (s *streams) run(ctx context.Context, conns []*grpc.ClientConn) error {
	group, ctx := errgroup.WithContext(ctx)
	for node, conn := range conns {
		group.Go(func() error {
			stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/ringmaster.batch.BatchService/Stream")
			if err != nil {
				return err
			}
			group.Go(func() error { return s.send(stream, node) })
			return s.receive(stream)
		})
	}
	return group.Wait()
}

// start queues a caller's next write, unless the load has stopped.
func (s *streams) start(id int) bool {
	key, value, ok := s.callers[id].next()
	if !ok {
		return false
	}
	node := id % nodeCount
	if s.route && s.masters[key] >= 0 {
		node = int(s.masters[key])
	}
	s.keys[id] = key
	s.waiting[node] = append(s.waiting[node], &batchpb.Call{
		Id: uint64(id), Kind: "register", Key: strconv.Itoa(key), Method: "Write", Payload: writeRequest(value),
		TimeoutMs: uint32(callTimeout.Milliseconds()),
	})
	select {
	case s.ready[node] <- struct{}{}:
	default:
	}
	return true
}

// send puts all calls that are waiting for a node into as few messages as possible.
func (s *streams) send(stream grpc.ClientStream, node int) error {
	for {
		select {
		case <-s.ready[node]:
		case <-stream.Context().Done():
			return nil // receive returns the reason
		}
		s.mu.Lock()
		calls := s.waiting[node]
		s.waiting[node] = nil
		s.mu.Unlock()
		for part := range slices.Chunk(calls, callsPerMessage(s.callers[0].valueBytes)) {
			_ = stream.SendMsg(&batchpb.StreamRequest{Calls: part}) // an error ends the stream
		}
	}
}

func (s *streams) receive(stream grpc.ClientStream) error {
	for {
		var response batchpb.StreamResponse
		if err := stream.RecvMsg(&response); err != nil {
			return err
		}
		if err := s.settle(response.GetResults()); err != nil {
			return err
		}
	}
}

// settle records results, and starts the next writes of their callers.
func (s *streams) settle(results []*batchpb.Result) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range results {
		if e := r.GetError(); e != nil {
			return fmt.Errorf("%s: %s", e.GetCode(), e.GetMessage())
		}
		id := int(r.GetId())
		s.callers[id].done()
		s.masters[s.keys[id]] = int8(slices.Index(nodeNames[:], r.GetNode()))
		if !s.start(id) {
			return errStopped
		}
	}
	return nil
}
