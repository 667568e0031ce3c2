package life

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// This file tests programs for other systems, beside the one for this machine.

func TestPlatformArm64(t *testing.T) {
	p := newPlatform(t, "qemu-aarch64")
	t.Log(strings.SplitN(p.tool("qemu-aarch64", "--version"), "\n", 2)[0])
	t.Setenv("GOARCH", "arm64")
	program := p.path("ringmaster-arm64")
	testkit.BuildAt(t, appFolder+"/program", program)
	runMixedStory(p, []string{"qemu-aarch64", program})
}

func TestPlatformWindows(t *testing.T) {
	p := newPlatform(t, "unshare")
	wine := startWine(p)
	t.Setenv("GOOS", "windows")
	runMixedStory(p, []string{wine, buildForWine(p, appFolder+"/program")})

	// Wine's drive Z: is this machine's root.
	program := buildForWine(p, "cmd/ringmaster")
	t.Setenv("SLOW", "1") // for the smoke test
	for _, test := range [][]string{
		{"internal/files"},
		{"internal/machine"},
		{"cluster/storage", "-test.run=SetAside|FilesCanBeMoved"},
		{"cluster/chaos", "-test.run=SignalsOnWindows"}, // Wine can't run 'chaos': it loses appends to a shared file
		{"internal/dev/smoke", "-smoke.kill", "-smoke.program=Z:" + program},
	} {
		tests := p.path(filepath.Base(test[0]) + ".test.exe")
		testkit.Execute(t, "", "go", "test", "-c", "-o", tests, testkit.Module+"/"+test[0])
		o := p.attemptTool(slices.Concat([]string{wine, tests, "-test.v"}, test[1:])...)
		if o.code != 0 || !strings.Contains(o.stdout, "--- PASS") {
			t.Errorf("the tests of %s:\n%s%s", test[0], o.stdout, o.stderr)
		}
	}
}

// startWine starts a Wine that ends with the test, and returns the script that runs a program in it.
func startWine(p *platform) string {
	wine, err := filepath.Abs(filepath.Join("platforms", "wine"))
	p.must(err)
	prefix := p.t.TempDir()
	p.t.Setenv("WINEPREFIX", prefix)
	version := p.attemptTool(wine, "--version")
	if version.code != 0 {
		p.t.Skipf("not run: Wine needs 'tools wine', and the right to create a mount namespace: %s", version.stderr)
	}
	p.t.Log(strings.TrimSpace(version.stdout))
	p.t.Cleanup(func() {
		p.attemptTool(wine, "server", "--kill") // only that of this prefix
		p.attemptTool(wine, "server", "--wait")
	})
	// Wine's services keep the output of the program that starts them, so that must not be a pipe.
	for _, args := range [][]string{{"server", "--persistent"}, {"wineboot", "--init"}} {
		p.must(exec.CommandContext(p.ctx, wine, args...).Run())
	}
	return wine
}

// buildForWine builds a program, and changes one constant in it. Go sets two options on each UDP socket, and Wine knows
// only the first. The result sets that one twice.
func buildForWine(p *platform, pkg string) string {
	const connReset, netReset, distanceMax = "\x0c\x00\x00\x98", "\x0f\x00\x00\x98", 400 // SIO_UDP_CONNRESET, SIO_UDP_NETRESET
	program := p.path(filepath.Base(pkg) + ".exe")
	testkit.BuildAt(p.t, pkg, program)
	code, err := os.ReadFile(program)
	p.must(err)
	changed := 0
	for _, rest := range bytes.Split(code, []byte(connReset))[1:] {
		if at := bytes.Index(rest[:min(len(rest), distanceMax)], []byte(netReset)); at >= 0 {
			copy(rest[at:], connReset)
			changed++
		}
	}
	if changed != 1 {
		p.t.Fatalf("%s sets the two options in %d places, want one", program, changed)
	}
	p.must(os.WriteFile(program, code, 0o700))
	return program
}

// mixedWrites is how many calls must succeed in each phase.
const mixedWrites = 500

// runMixedStory runs a cluster of the platform's own program and another one, which exchange their data directories and backups.
func runMixedStory(p *platform, foreign []string) {
	native := []string{p.program}
	first, release, err := machine.ClaimPorts(p.ctx)
	p.must(err)
	p.t.Cleanup(release)
	m := &mixedNodes{platform: p, firstPort: first, running: map[int]*exec.Cmd{}}

	programs := map[int][]string{1: native, 2: foreign, 3: native}
	startAll := func() {
		for node, program := range programs {
			m.start(node, program, "--expect", "3", "--join", m.addressOf(node%3+1, 2))
		}
		p.awaitHealthy(3)
	}
	p.address = m.addressOf(2, 0)
	startAll()
	calls := p.startLoad(loadSettings{callers: 8})
	calls.awaitWrites(mixedWrites)
	m.kill(1) // each further write needs a node of each kind
	calls.awaitWrites(mixedWrites)
	m.kill(2, 3)

	programs = map[int][]string{1: foreign, 2: native, 3: foreign}
	startAll()
	calls.awaitWrites(mixedWrites)
	_ = calls.stop() // calls fail while their node is down
	p.check()

	// Each program restores what the other has written, into a node of its own kind.
	readers := map[string][]string{"native": foreign, "native.tar": foreign, "foreign": native, "foreign.tar": native}
	for _, name := range []string{"native", "native.tar"} {
		p.backUp(name)
	}
	for _, name := range []string{"foreign", "foreign.tar"} {
		p.tool(slices.Concat(foreign, []string{"backup", "create", name, "--verify", "--addr", p.address})...)
	}
	m.kill(1, 2, 3)
	node := 4
	for name, program := range readers {
		m.start(node, program, "--expect", "1", "--replicas", "1", "--await-restore")
		p.address = m.addressOf(node, 0)
		p.run("probe", "ready", "--wait", platformPatience.String())
		p.tool(slices.Concat(program, []string{"restore", name, "--addr", p.address})...)
		p.check()
		p.must(m.running[node].Process.Signal(os.Interrupt)) // Wine turns it into Ctrl-C
		p.must(m.running[node].Wait())
		node++
	}
	p.t.Logf("covered: %d acknowledged writes, 3 exchanged data directories, %d exchanged backups", calls.acknowledged.Load(), len(readers))
}

// mixedNodes are processes on this machine, by number. A number determines a node's ports and data directory.
type mixedNodes struct {
	*platform

	firstPort int
	running   map[int]*exec.Cmd
}

func (m *mixedNodes) addressOf(node, offset int) string {
	return fmt.Sprint("127.0.0.1:", m.firstPort+10*node+offset)
}

func (m *mixedNodes) start(node int, program []string, flags ...string) {
	name := fmt.Sprint("n", node)
	log, err := os.OpenFile(m.path(name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	m.must(err)
	defer log.Close()
	line := slices.Concat(program, []string{
		"node", "--name", name, "--data-dir", name, "--partitions", "8",
		"--listen", m.addressOf(node, 0), "--peer-listen", m.addressOf(node, 1), "--gossip-listen", m.addressOf(node, 2),
	}, flags)
	c := exec.CommandContext(m.ctx, line[0], line[1:]...)
	c.Dir, c.Stdout, c.Stderr = m.dir, log, log
	m.must(c.Start())
	m.running[node] = c
	m.t.Cleanup(func() { _ = c.Wait() }) // the end of the test's context kills it
}

// kill kills nodes, which must still run.
func (m *mixedNodes) kill(nodes ...int) {
	for _, node := range nodes {
		m.must(m.running[node].Process.Kill())
	}
	for _, node := range nodes {
		c := m.running[node]
		if err := c.Wait(); c.ProcessState.Exited() {
			m.t.Fatalf("n%d has ended by itself: %v", node, err)
		}
		// Wine's server closes the sockets and files of a process some time after its end.
		m.await("a free port", func() error {
			listener, err := new(net.ListenConfig).Listen(m.ctx, "tcp", m.addressOf(node, 0))
			if err != nil {
				return err
			}
			return listener.Close()
		})
	}
}
