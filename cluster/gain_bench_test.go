package cluster

import (
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/paired"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// In each run of a pair, gainCallers callers make gainCalls calls to gainKeys actors.
const gainCallers, gainCalls, gainKeys = 256, 10_000, 1000

func callConcurrently(b *testing.B, call func(caller int, key string) error) {
	var started atomic.Int64
	var callers sync.WaitGroup
	for caller := range gainCallers {
		callers.Go(func() {
			for n := started.Add(1); n <= gainCalls; n = started.Add(1) {
				if err := call(caller, strconv.FormatInt(n%gainKeys, 10)); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// BenchmarkGainOfHTTP2 writes 64 bytes to three nodes with unary gRPC calls. The calls reach the same handler either through
// the nodes' own ports, or through servers of net/http. The CPU time includes all nodes and the callers.
func BenchmarkGainOfHTTP2(b *testing.B) {
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	nodes := startThreeNodes(b, cfg)
	var netHTTPAddrs []string
	for _, n := range nodes.Nodes() {
		netHTTPAddrs = append(netHTTPAddrs, serveWithNetHTTP(b, n.server))
	}
	paired.Comparison{
		Own: grpcWrites(b, nodes.Addrs()), Library: grpcWrites(b, netHTTPAddrs), Calls: gainCalls, CPUTime: machine.CPUTime,
	}.Run(b)
}

func serveWithNetHTTP(b *testing.B, h http.Handler) (addr string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	s := &http.Server{Handler: h, Protocols: new(http.Protocols), ReadHeaderTimeout: patience}
	s.Protocols.SetUnencryptedHTTP2(true)
	go s.Serve(l)
	b.Cleanup(func() { s.Close() })
	return l.Addr().String()
}

// grpcWrites spreads eight connections across the addresses, and returns a run of writes over them.
func grpcWrites(b *testing.B, addrs []string) func() {
	var conns []*grpc.ClientConn
	for i := range 8 {
		conn, err := grpc.NewClient(addrs[i%len(addrs)], grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { conn.Close() })
		conns = append(conns, conn)
	}
	return func() {
		callConcurrently(b, func(caller int, key string) error {
			payload, err := proto.Marshal(&registerpb.WriteRequest{Value: load.Value(64)})
			if err != nil {
				return err
			}
			request := &messages.InvokeRequest{Kind: "register", Key: key, Method: "Write", Payload: payload}
			return conns[caller%len(conns)].Invoke(b.Context(), "/ringmaster.ActorService/Invoke", request, &messages.InvokeResponse{})
		})
	}
}

// BenchmarkGainOfEncoder changes a number in states with a map, on one node. The two kinds have states with the same fields, but
// the replica's encoder leaves messages of the opaque API to proto.Marshal. The CPU time includes the node and the Go client.
func BenchmarkGainOfEncoder(b *testing.B) {
	for _, entries := range []int64{0, 20, 200} {
		b.Run(fmt.Sprint("entries=", entries), func(b *testing.B) {
			own, ownCommand := defineTally[*statepb.Hybrid]("hybrid")
			library, libraryCommand := defineTally[*statepb.Opaque]("opaque")
			c := dialOneNode(b, own, library)
			writes := func(command tallyCommand) {
				callConcurrently(b, func(_ int, key string) error {
					_, err := command.Call(b.Context(), c, key, wrapperspb.Int64(entries))
					return err
				})
			}
			paired.Comparison{
				Own: func() { writes(ownCommand) }, Library: func() { writes(libraryCommand) }, Calls: gainCalls, CPUTime: machine.CPUTime,
			}.Run(b)
		})
	}
}

type tallyState interface {
	proto.Message
	GetNumber() int32
	SetNumber(number int32)
	SetCounts(counts map[string]int64)
}

type tallyCommand = actors.Command[*wrapperspb.Int64Value, *emptypb.Empty]

// defineTally returns a behavior whose command increments the number. An actor's first call also fills its map with as many
// entries as the request says.
func defineTally[S tallyState](kind string) (*actors.Behavior, tallyCommand) {
	increment := actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty](kind, "Increment")
	handler := func(tx *actors.Tx[S], entries *wrapperspb.Int64Value) (*emptypb.Empty, error) {
		if tx.State.GetNumber() == 0 {
			counts := map[string]int64{}
			for i := range entries.GetValue() {
				counts[itemName(i)] = 1
			}
			tx.State.SetCounts(counts)
		}
		tx.State.SetNumber(tx.State.GetNumber() + 1)
		return nil, nil
	}
	return actors.Define(kind, actors.On(increment, handler)), increment
}
