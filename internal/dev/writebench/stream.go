//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"

	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// streams has one gRPC stream of calls to each node. The ID of a call is the number of its caller.
type streams struct {
	*run
	router *router[*batchpb.Call]
	// open has the function that ends the current call of each caller.
	open []atomic.Pointer[func(error)]
}

func writeStreams(route bool) func(*run) error {
	return func(r *run) error {
		conns, err := dialGRPC(r, nodeCount)
		if err != nil {
			return err
		}
		s := &streams{run: r, router: newRouter[*batchpb.Call](route), open: make([]atomic.Pointer[func(error)], r.callers)}
		for node, conn := range conns {
			desc := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
			stream, err := conn.NewStream(r.ctx, desc, "/ringmaster.batch.BatchService/Stream")
			if err != nil {
				return err
			}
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
	call := &batchpb.Call{
		Id: uint64(id), Kind: "register", Key: strconv.Itoa(s.randomKey()), Method: "Write", Payload: writeRequest(s.randomValue()),
		TimeoutMs: uint32(callTimeout.Milliseconds()),
	}
	s.open[id].Store(&done)
	s.router.add(call.GetKey(), id%nodeCount, call)
}

// send puts all calls that are waiting for a node into as few messages as possible.
func (s *streams) send(stream grpc.ClientStream, node int) {
	for {
		calls, ok := s.router.take(node, stream.Context().Done())
		if !ok {
			return // receive returns the reason
		}
		for part := range slices.Chunk(calls, callsPerMessage(s.size)) {
			_ = stream.SendMsg(&batchpb.StreamRequest{Calls: part}) // an error ends the stream
		}
	}
}

// receive ends calls until the stream or a call fails.
func (s *streams) receive(stream grpc.ClientStream) error {
	header, err := stream.Header()
	if err == nil && s.router.routes {
		err = s.router.learnPartitions(strings.Join(header.Get("actor-partitions"), ""))
	}
	if err != nil {
		return err
	}
	for {
		var response batchpb.StreamResponse
		if err := stream.RecvMsg(&response); err != nil {
			return err
		}
		for _, result := range response.GetResults() {
			if e := result.GetError(); e != nil {
				return fmt.Errorf("%s: %s", e.GetCode(), e.GetMessage())
			}
			s.router.learnMaster(result.GetPartition(), result.GetNode())
			(*s.open[result.GetId()].Load())(nil)
		}
	}
}
