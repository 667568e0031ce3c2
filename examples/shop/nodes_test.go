package shop_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// patience limits each wait, and is long enough for an overloaded machine.
const patience = 4 * time.Minute

// nodes are the three processes of a cluster.
type nodes struct {
	addresses []string
	byName    map[string]*exec.Cmd
}

func startNodes(t *testing.T, program, origin string) *nodes {
	t.Helper()
	free := freeAddresses(t, 9)
	n, peer, gossip := &nodes{free[:3], map[string]*exec.Cmd{}}, free[3:6], free[6:]
	dir := t.TempDir()
	for i, address := range n.addresses {
		name := fmt.Sprint("n", i+1)
		c := exec.CommandContext(t.Context(), program, "node", "--name", name, "--data-dir", filepath.Join(dir, name),
			"--expect", "3", "--partitions", "8", "--allow-origin", origin,
			"--listen", address, "--peer-listen", peer[i], "--gossip-listen", gossip[i], "--join", strings.Join(gossip, ","))
		var log strings.Builder
		c.Stderr = &log
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			c.Wait()
			if t.Failed() {
				t.Logf("log of %s:\n%s", name, &log)
			}
		})
		n.byName[name] = c
	}
	for _, address := range n.addresses {
		await(t, address+" is ready", func() bool {
			response, err := http.Get("http://" + address + "/readyz")
			return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
		})
	}
	return n
}

// freeAddresses picks ports below the range that the system uses for outgoing connections.
func freeAddresses(t *testing.T, count int) (addresses []string) {
	t.Helper()
	for port := 12000 + rand.IntN(7000); port < 20000; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil && l.Close() == nil {
			addresses = append(addresses, l.Addr().String())
		}
		if len(addresses) == count {
			return addresses
		}
	}
	t.Fatal("no free ports")
	return nil
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	ctx, tick := limited(t), time.NewTicker(50*time.Millisecond)
	for !done() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func command(t *testing.T, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(limited(t), program, args...)
	c.Env = append(os.Environ(), "no_proxy=127.0.0.1")
	c.Stderr, c.WaitDelay = t.Output(), time.Minute
	return c
}

// run returns the output of a program that must succeed.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	c := command(t, program, args...)
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", c, err, out)
	}
	return string(out)
}
