package api_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

const invokeRPCPath = "/ringmaster.ActorService/Invoke"

func (n *node) stockClient() *grpc.ClientConn {
	c, err := grpc.NewClient(n.addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.Close() })
	return c
}

// httpio.UnaryHandler serves uncompressed calls, and connect serves compressed ones.
func TestStockGRPCClient(t *testing.T) {
	for name, option := range map[string]grpc.CallOption{"uncompressed": grpc.EmptyCallOption{}, "gzip": grpc.UseCompressor(gzip.Name)} {
		t.Run(name, func(t *testing.T) {
			n := start(t, withShop, func(c *api.Config) { c.Limits.BodyBytes = 1000 })
			c := n.stockClient()
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second)
			defer cancel()

			var invoked messages.InvokeResponse
			err := c.Invoke(ctx, invokeRPCPath,
				&messages.InvokeRequest{Kind: "counter", Key: "a", Method: "Add", Payload: []byte{8, 5}}, &invoked, option)
			if err != nil || string(invoked.GetPayload()) != "\x08\x05" || invoked.GetNode() != "n1" {
				t.Errorf("Invoke: %v, %v", &invoked, err)
			}
			if got := n.engine.newestCall().GetTimeoutMs(); got <= 5000 || got > 100_000 {
				t.Errorf("the call's timeout is %d ms, not the client's deadline", got)
			}

			keyed := metadata.AppendToOutgoingContext(ctx, "idempotency-key", "k")
			for _, replayed := range [][]string{nil, {"true"}} {
				var cart shoppb.Cart
				var header metadata.MD
				err := c.Invoke(keyed, addItemPath, &shoppb.AddItemRequest{Customer: "c", Product: "tea", Quantity: 2},
					&cart, option, grpc.Header(&header))
				if err != nil || cart.GetItems()["tea"] != 2 || !slices.Equal(header["actor-replayed"], replayed) ||
					!slices.Equal(header["actor-node"], []string{"n1"}) {
					t.Errorf("AddItem: %v, %v, %v", &cart, header, err)
				}
			}

			var trailer metadata.MD
			err = c.Invoke(ctx, "/shop.CartService/Checkout", &shoppb.CheckoutRequest{Customer: "nobody"},
				&shoppb.Order{}, option, grpc.Trailer(&trailer))
			s := status.Convert(err)
			if s.Code() != codes.FailedPrecondition || len(s.Details()) != 1 || len(trailer["actor-partition"]) != 1 ||
				!slices.Equal(trailer["actor-code"], []string{"rejected"}) {
				t.Fatalf("rejection: %v, %v", err, trailer)
			}
			if detail, _ := s.Details()[0].(*messages.Reply); detail.GetRejection() == nil {
				t.Errorf("the detail of a rejection is %v", s.Details())
			}

			for _, path := range []string{invokeRPCPath, addItemPath} {
				for _, request := range []string{"\xff", strings.Repeat("x", 20_000)} {
					err := c.Invoke(ctx, path, wrapperspb.Bytes([]byte(request)), &invoked, option, grpc.Trailer(&trailer))
					if status.Code(err) != codes.InvalidArgument || !slices.Equal(trailer["actor-code"], []string{"invalid"}) {
						t.Errorf("%s: got %v with %v, want the code invalid", path, err, trailer)
					}
				}
			}
		})
	}
}

// Proxies send the requests of all their clients over one connection.
func TestGRPCAndPlainRequestsShareAConnection(t *testing.T) {
	n := start(t)
	client := n.h2c()
	var from []string
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{
		GotConn: func(c httptrace.GotConnInfo) { from = append(from, c.Conn.LocalAddr().String()) },
	})
	invoke := connect.NewClient[messages.InvokeRequest, messages.InvokeResponse](client, "http://"+n.addr+invokeRPCPath, connect.WithGRPC())
	for _, want := range []string{`"2"`, `"4"`} {
		if _, err := invoke.CallUnary(ctx,
			connect.NewRequest(&messages.InvokeRequest{Kind: "counter", Key: "a", Method: "Add", Payload: []byte{8, 1}})); err != nil {
			t.Fatal(err)
		}
		r, _ := http.NewRequestWithContext(ctx, http.MethodPost,
			"http://"+n.addr+"/v1/actors/counter/a/Add", strings.NewReader(`{"delta":1}`))
		response, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("got %s, want %s", body, want)
		}
	}
	if len(from) != 4 || len(slices.Compact(from)) != 1 {
		t.Errorf("the requests came from %v", from)
	}
}
