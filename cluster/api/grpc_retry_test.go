package api_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

const retryPolicy = `{"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 3, "initialBackoff": "0.001s",
	"maxBackoff": "0.001s", "backoffMultiplier": 1, "retryableStatusCodes": ["UNAVAILABLE", "RESOURCE_EXHAUSTED", "UNAUTHENTICATED"]}}]}`

// retryingClient is a client of grpc-go with a retry policy.
type retryingClient struct {
	*grpc.ClientConn
	attempts atomic.Int64
}

func dialRetrying(t *testing.T, target string) *retryingClient {
	c := &retryingClient{}
	var err error
	c.ClientConn, err = grpc.NewClient(target, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(retryPolicy), grpc.WithStatsHandler(c))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func (*retryingClient) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

func (*retryingClient) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*retryingClient) HandleConn(context.Context, stats.ConnStats)                       {}

func (c *retryingClient) HandleRPC(_ context.Context, s stats.RPCStats) {
	if _, ok := s.(*stats.Begin); ok {
		c.attempts.Add(1)
	}
}

// first returns the error of a call or stream before its first reply, and how often the client has sent it.
func (c *retryingClient) first(ctx context.Context, path string, request proto.Message, options ...grpc.CallOption) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.attempts.Store(0)
	s, err := c.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, path, options...)
	if err == nil {
		_ = s.SendMsg(request) // RecvMsg has the error
		err = s.RecvMsg(&emptypb.Empty{})
	}
	return c.attempts.Load(), err
}

func withToken(ctx context.Context, token string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
}

// checkRetries checks the retry policy of a client of a node with the shop.
func checkRetries(t *testing.T, g *guardedNode, c *retryingClient) {
	ctx := withToken(t.Context(), "admin")
	add := &messages.InvokeRequest{Kind: "counter", Key: "a", Method: "Add", Payload: []byte{8, 1}}
	defer g.engine.setHold(nil)
	for _, test := range []struct {
		name, path string
		request    proto.Message
		option     grpc.CallOption
	}{
		{"plain call", invokeRPCPath, add, grpc.EmptyCallOption{}},
		{"compressed call", invokeRPCPath, add, grpc.UseCompressor(gzip.Name)},
		{"service", addItemPath, &shoppb.AddItemRequest{Customer: "c", Product: "tea", Quantity: 1}, grpc.EmptyCallOption{}},
		{"delete", "/ringmaster.ActorService/Delete", &messages.DeleteRequest{Kind: "counter", Key: "b"}, grpc.EmptyCallOption{}},
		{"stream", "/ringmaster.ActorService/Watch", &messages.WatchRequest{Kind: "counter", Key: "a"}, grpc.EmptyCallOption{}},
	} {
		g.alwaysReply(&messages.Reply{Code: actors.CodeUnavailable, Message: "no majority"})
		attempts, err := c.first(ctx, test.path, test.request, test.option)
		if s := status.Convert(err); s.Code() != codes.Unavailable || len(s.Details()) != 1 || attempts != 3 {
			t.Errorf("%s: %v after %d attempts", test.name, err, attempts)
		}
	}

	var calls atomic.Int32
	g.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		refused := calls.Add(1) == 1
		if refused {
			done(&messages.Reply{Code: actors.CodeOverloaded, Message: "busy"})
		}
		return refused
	})
	if attempts, err := c.first(ctx, invokeRPCPath, add); err != nil || attempts != 2 {
		t.Errorf("overloaded once: %v after %d attempts", err, attempts)
	}
	// The guard needs only the headers. If its last refusal overtakes the message, grpc-go reports the failed write instead.
	attempts, err := c.first(t.Context(), invokeRPCPath, add)
	if refused := status.Code(err) == codes.Unauthenticated || errors.Is(err, io.EOF); !refused || attempts != 3 {
		t.Errorf("refused by the guard: %v after %d attempts", err, attempts)
	}

	g.alwaysReply(&messages.Reply{Code: actors.CodeOutcomeUnknown, Message: "it may have run"})
	var trailer metadata.MD
	attempts, err = c.first(ctx, invokeRPCPath, add, grpc.Trailer(&trailer))
	if status.Code(err) != codes.DeadlineExceeded || attempts != 1 || !slices.Equal(trailer["actor-code"], []string{"outcome_unknown"}) {
		t.Errorf("unknown outcome: %v after %d attempts, with %v", err, attempts, trailer)
	}
}

func TestRetryPolicyOfGRPC(t *testing.T) {
	g := startGuarded(t, withShop)
	t.Run("own port", func(t *testing.T) { checkRetries(t, g, dialRetrying(t, g.addr)) })
	t.Run("another server", func(t *testing.T) {
		other := httptest.NewUnstartedServer(g.server)
		other.Config.Protocols = new(http.Protocols)
		other.Config.Protocols.SetUnencryptedHTTP2(true)
		other.Start()
		t.Cleanup(other.Close)
		checkRetries(t, g, dialRetrying(t, other.Listener.Addr().String()))
	})
}
