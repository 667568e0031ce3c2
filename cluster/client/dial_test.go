package client

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// Invalid addresses fail immediately: the context here has no deadline.
func TestDialRefusesAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"n1": "write n1:PORT", "n1:": "port", "n1:99999": "port", "http://n1:7420/v1": "path",
		"https://n1:7420": "certificates", "": "no address", " , ": "no address",
	} {
		if _, err := Dial(t.Context(), []string{address}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", address, err, want)
		}
	}
	if _, err := Dial(t.Context(), []string{"127.0.0.1:1"}, WithTimeout(-time.Second)); err == nil ||
		!strings.Contains(err.Error(), "-1s") {
		t.Errorf("a negative timeout: %v", err)
	}
}

func TestDialReadsAddresses(t *testing.T) {
	w := newFakeCluster(t, 1)
	for _, address := range []string{"http://" + w.addrs()[0], "127.0.0.1:1, " + w.addrs()[0]} {
		c, err := Dial(within(t, 20*time.Second), []string{address}, WithTimeout(0))
		if err != nil {
			t.Fatalf("%q: %v", address, err)
		}
		if got := valueOf(t, c, "a"); got != 0 {
			t.Errorf("%q: the counter is %d", address, got)
		}
		c.Close()
	}
}

func TestDial(t *testing.T) {
	if _, err := Dial(t.Context(), nil); err == nil {
		t.Error("no address: no error")
	}
	_, err := Dial(within(t, 200*time.Millisecond), []string{"127.0.0.1:1"})
	if !errors.Is(err, ErrUnreachable) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("no node: %v", err)
	}
	// Dial waits for a cluster that has not formed yet.
	w := newFakeCluster(t, 1)
	route := w.nodes[0].route.Swap(&messages.Route{NodeId: w.nodes[0].id})
	if _, err := Dial(within(t, 200*time.Millisecond), w.addrs()); !errors.Is(err, ErrUnreachable) {
		t.Errorf("not formed: %v", err)
	}
	dialed := make(chan error, 1)
	go func() {
		c, err := Dial(within(t, 20*time.Second), w.addrs())
		if err == nil {
			c.Close()
		}
		dialed <- err
	}()
	w.nodes[0].route.Store(route)
	if err := <-dialed; err != nil {
		t.Errorf("formed during Dial: %v", err)
	}
}
