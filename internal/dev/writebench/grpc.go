//go:build linux

package main

import (
	"context"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

// withGRPC calls use with connections that are spread across the nodes.
func withGRPC(addresses []string, count int, use func([]*grpc.ClientConn) error) error {
	var conns []*grpc.ClientConn
	for i := range count {
		conn, err := grpc.NewClient(addresses[i%len(addresses)], grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return err
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	return use(conns)
}

// writeGRPC makes the same call as a generated stub of ActorService.
func writeGRPC(ctx context.Context, addresses []string, callers []*caller) error {
	return withGRPC(addresses, connections, func(conns []*grpc.ClientConn) error {
		return runBlocking(ctx, callers, func(ctx context.Context, caller, key int, value string) error {
			request := &messages.InvokeRequest{Kind: "register", Key: strconv.Itoa(key), Method: "Write", Payload: writeRequest(value)}
			return conns[caller%len(conns)].Invoke(ctx, "/ringmaster.ActorService/Invoke", request, &messages.InvokeResponse{})
		})
	})
}

// writeTyped adds to carts of the shop example. The value is the name of a product, of at most 64
// bytes. Each cart keeps its product, because a new one per write would make the cart grow.
func writeTyped(ctx context.Context, addresses []string, callers []*caller) error {
	return withGRPC(addresses, connections, func(conns []*grpc.ClientConn) error {
		return runBlocking(ctx, callers, func(ctx context.Context, caller, key int, value string) error {
			from := key * len(value) % (len(text()) - len(value))
			request := &shoppb.AddItemRequest{Customer: strconv.Itoa(key), Product: text()[from : from+len(value)], Quantity: 1}
			return conns[caller%len(conns)].Invoke(ctx, "/shop.CartService/AddItem", request, &shoppb.Cart{})
		})
	})
}
