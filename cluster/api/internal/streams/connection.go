package streams

import (
	"context"
	"crypto/tls"
	"net"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
)

// The heap that a stream keeps besides its source, including the garbage collector's headroom.
const (
	// handlerBytes is for a handler that runs: its stack, its request and its response.
	handlerBytes = 24 << 10
	// connectionBytes is for the goroutines and buffers that serve HTTP on a connection.
	connectionBytes = 32 << 10
	// tlsBytes is for the state of TLS, and the larger stacks that it needs.
	tlsBytes = 32 << 10
)

// Connection is a connection to the node's own port.
type Connection struct {
	secure bool

	mu sync.Mutex
	// streams counts those that keep it open, and charged is what they pay for it together.
	streams, charged int
}

type connectionKey struct{}

// ConnContext is the ConnContext of the node's own server.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	_, secure := conn.(*tls.Conn)
	return context.WithValue(ctx, connectionKey{}, &Connection{secure: secure})
}

// ConnectionOf returns the connection of a request, or nil if another server has accepted it.
func ConnectionOf(ctx context.Context) *Connection {
	c, _ := ctx.Value(connectionKey{}).(*Connection)
	return c
}

// HasStreams reports whether a stream that [Charge] counts is open on the connection.
func (c *Connection) HasStreams() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.streams > 0
}

// Memory is a limit of memory.
type Memory interface {
	Reserve(bytes int) *actors.Error
	Release(bytes int)
}

// Charge reserves the memory that the stream of a request keeps, until release is called once. The streams of
// a connection pay for it once. takenOver is the result of [TakesOver] for a stream of the Pusher.
func Charge(ctx context.Context, m Memory, takenOver bool) (release func(), err *actors.Error) {
	c := ConnectionOf(ctx)
	if c == nil {
		c = &Connection{secure: true} // the worst case
	}
	own, shared := handlerBytes, connectionBytes
	if takenOver {
		own, shared = 0, 0
	}
	if c.secure {
		shared += tlsBytes
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.streams > 0 {
		shared = 0
	}
	if err := m.Reserve(own + shared); err != nil {
		return nil, err
	}
	c.streams++
	c.charged += shared
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		m.Release(own)
		c.streams--
		if c.streams == 0 {
			m.Release(c.charged)
			c.charged = 0
		}
	}, nil
}
