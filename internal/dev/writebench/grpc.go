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

// dialGRPC returns connections that are spread across the nodes.
func dialGRPC(r *run, count int) (conns []*grpc.ClientConn, err error) {
	for i := range count {
		conn, err := grpc.NewClient(r.addresses[i%len(r.addresses)], grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return nil, err
		}
		r.closeLater(func() { _ = conn.Close() })
		conns = append(conns, conn)
	}
	return conns, nil
}

// writeGRPC makes the same call as a generated stub of ActorService.
func writeGRPC(r *run) error {
	conns, err := dialGRPC(r, connections)
	if err != nil {
		return err
	}
	r.startBlocking(func(ctx context.Context, caller int) error {
		key := strconv.Itoa(r.randomKey())
		request := &messages.InvokeRequest{Kind: "register", Key: key, Method: "Write", Payload: writeRequest(r.randomValue())}
		return conns[caller%len(conns)].Invoke(ctx, "/ringmaster.ActorService/Invoke", request, &messages.InvokeResponse{})
	})
	return nil
}

// writeTyped adds to carts of the shop example. The value is the name of a product, of at most 64
// bytes. Each cart keeps its product, because a new one per write would make the cart grow.
func writeTyped(r *run) error {
	conns, err := dialGRPC(r, connections)
	if err != nil {
		return err
	}
	products := make([]string, r.keys)
	for key := range products {
		products[key] = r.randomValue()
	}
	r.startBlocking(func(ctx context.Context, caller int) error {
		key := r.randomKey()
		request := &shoppb.AddItemRequest{Customer: strconv.Itoa(key), Product: products[key], Quantity: 1}
		return conns[caller%len(conns)].Invoke(ctx, "/shop.CartService/AddItem", request, &shoppb.Cart{})
	})
	return nil
}
