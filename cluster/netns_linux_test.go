package cluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// The splits of this file cut real processes apart: each of five nodes lives in a
// network namespace of its own, behind one that routes between them. A cut is a rule of
// the router that drops, without a word, what comes from one node for another one: so
// it has a direction, and no node gets an error. The tests need root and the program ip.

const (
	// routerVariable names the router's namespace to the process inside of it.
	routerVariable = "RINGMASTER_TEST_ROUTER"
	netnsNodes     = 5
)

// lab is five namespaces behind a router.
type lab struct{ router string }

func (l lab) node(i int) string { return fmt.Sprintf("%s-%d", l.router, i) }

// address is the address of node i, which counts from 1.
func address(i int) string { return fmt.Sprintf("10.213.%d.2", i) }

// ip runs the program ip on many lines at once.
func ip(lines ...string) error {
	c := exec.Command("ip", "-batch", "-")
	c.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	out, err := c.CombinedOutput()
	if err != nil {
		return fmt.Errorf("ip -batch: %w\n%s", err, out)
	}
	return nil
}

// makeLab makes the namespaces, and removes them when the test ends.
func makeLab(t *testing.T) lab {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("the program ip, of iproute2, is not here")
	}
	l := lab{router: fmt.Sprintf("rmtest%d", os.Getpid())}
	t.Cleanup(l.remove)
	if err := ip("netns add " + l.router); err != nil {
		t.Skipf("this machine makes no network namespaces: %v", err)
	}
	lines := []string{"-n " + l.router + " link set dev lo up"}
	for i := 1; i <= netnsNodes; i++ {
		lines = append(lines,
			"netns add "+l.node(i),
			fmt.Sprintf("link add name v%d netns %s type veth peer name eth0 netns %s", i, l.router, l.node(i)),
			fmt.Sprintf("-n %s addr add 10.213.%d.1/24 dev v%d", l.router, i, i),
			fmt.Sprintf("-n %s link set dev v%d up", l.router, i),
			fmt.Sprintf("-n %s addr add %s/24 dev eth0", l.node(i), address(i)),
			fmt.Sprintf("-n %s link set dev lo up", l.node(i)),
			fmt.Sprintf("-n %s link set dev eth0 up", l.node(i)),
			fmt.Sprintf("-n %s route add default via 10.213.%d.1", l.node(i), i))
	}
	for _, line := range lines {
		// One by one: -n counts for the whole batch.
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Skipf("this machine links no network namespaces: ip %s: %v: %s", line, err, out)
		}
	}
	forward := exec.Command("ip", "netns", "exec", l.router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
	if out, err := forward.CombinedOutput(); err != nil {
		t.Skipf("this machine does not route between network namespaces: %v: %s", err, out)
	}
	return l
}

func (l lab) remove() {
	for i := 1; i <= netnsNodes; i++ {
		_ = exec.Command("ip", "netns", "del", l.node(i)).Run()
	}
	_ = exec.Command("ip", "netns", "del", l.router).Run()
}

// way is from one node to another one.
type way struct{ from, to int }

// cut drops what goes these ways; the function it gives ends that.
func (l lab) cut(t *testing.T, ways []way) (heal func()) {
	t.Helper()
	change := func(verb string) {
		t.Helper()
		lines := make([]string, 0, len(ways))
		for _, w := range ways {
			lines = append(lines, fmt.Sprintf("rule %s iif v%d to %s pref 100 blackhole", verb, w.from, address(w.to)))
		}
		if err := ip(lines...); err != nil { // this process is inside of the router
			t.Fatal(err)
		}
	}
	change("add")
	return func() { change("del") }
}

// apart are all ways between nodes of different groups.
func apart(groups ...[]int) []way {
	var ways []way
	for i, a := range groups {
		for j, b := range groups {
			if i == j {
				continue
			}
			for _, from := range a {
				for _, to := range b {
					ways = append(ways, way{from, to})
				}
			}
		}
	}
	return ways
}

// inRouter runs the test again in the router's namespace, from where every node is
// reached whatever is cut, and reports whether it is there already.
func inRouter(t *testing.T) (lab, bool) {
	t.Helper()
	if name := os.Getenv(routerVariable); name != "" {
		return lab{router: name}, true
	}
	if os.Getenv("LONG") == "" {
		t.Skip("starts five processes for a minute or two: make long")
	}
	l := makeLab(t)
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	child := exec.CommandContext(ctx, "ip", "netns", "exec", l.router, os.Args[0],
		"-test.run", "^"+t.Name()+"$", "-test.v", "-test.timeout", "7m")
	child.Env = append(os.Environ(), routerVariable+"="+l.router)
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	child.Cancel = func() error { return child.Process.Signal(syscall.SIGTERM) }
	var out bytes.Buffer
	child.Stdout, child.Stderr = &out, &out
	err := child.Run()
	t.Logf("in the router's namespace:\n%s", out.String())
	if err != nil {
		t.Errorf("the test in the router's namespace: %v", err)
	}
	return l, false
}

// start starts a node in each namespace, which begin a cluster; they end with the test.
func (l lab) start(t *testing.T, program string, flags ...string) {
	t.Helper()
	dir := t.TempDir()
	for i := 1; i <= netnsNodes; i++ {
		l.run(t, i, program, dir, append([]string{"--expect", fmt.Sprint(netnsNodes)}, flags...)...)
	}
}

// run starts node i with its directory within dir. It ends with the test, or when kill
// is called, and may then be started again.
func (l lab) run(t *testing.T, i int, program, dir string, flags ...string) (kill func()) {
	t.Helper()
	join := make([]string, netnsNodes)
	for n := range join {
		join[n] = address(n+1) + ":7422"
	}
	host := address(i)
	args := append([]string{
		"netns", "exec", l.node(i), program, "node", "--insecure",
		"--name", fmt.Sprintf("n%d", i), "--data-dir", filepath.Join(dir, fmt.Sprint(i)),
		"--listen", host + ":7420", "--peer-listen", host + ":7421", "--gossip-listen", host + ":7422",
		"--join", strings.Join(join, ","),
	}, flags...)
	name := filepath.Join(dir, fmt.Sprintf("n%d.log", i))
	logs, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command("ip", args...)
	c.Stdout, c.Stderr = logs, logs
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	var once sync.Once
	kill = func() {
		once.Do(func() {
			_ = c.Process.Kill()
			_ = c.Wait() // killed
			_ = logs.Close()
		})
	}
	t.Cleanup(func() {
		if t.Failed() && c.ProcessState == nil {
			defer keepLog(t, name)
		}
		kill()
	})
	return kill
}

// keepLog shows the end of a node's log.
func keepLog(t *testing.T, name string) {
	text, err := os.ReadFile(name)
	if err != nil {
		return
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	t.Logf("the end of %s:\n%s", filepath.Base(name), strings.Join(lines[max(0, len(lines)-25):], "\n"))
}
