package machine

import (
	"net"
	"syscall"
	"testing"
)

func TestIsMatchesErrorsOfSockets(t *testing.T) {
	var config net.ListenConfig
	first, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	address := first.Addr().String()
	if _, err := config.Listen(t.Context(), "tcp", address); !Is(err, syscall.EADDRINUSE) || Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a second listener: %v", err)
	}

	var dialer net.Dialer
	client, err := dialer.DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	first.Close() // resets the connection, which it has not accepted
	if _, err := client.Read(make([]byte, 1)); !Is(err, syscall.ECONNRESET) {
		t.Errorf("a read after a reset: %v", err)
	}
	if _, err := dialer.DialContext(t.Context(), "tcp", address); !Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a dial without a listener: %v", err)
	}
}
