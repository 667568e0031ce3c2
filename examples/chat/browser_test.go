package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/examples/chat/model"
	"github.com/ringmaster/ringmaster/examples/chat/web"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var (
	browser     = flag.Bool("chat.browser", false, "run TestBrowser, which needs Node.js and Chromium")
	screenshots = flag.String("chat.screenshots", "", "directory for the screenshots of TestBrowser")
)

// asProgram makes the test's binary act as the program, so that no other one has to be built.
const asProgram = "CHAT_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
		return
	}
	m.Run()
}

func program(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, os.Args[0], args...)
	c.Env = append(os.Environ(), asProgram+"=1", "CHAT_MODEL_URL=") // never a developer's real model
	return c
}

// test/browser.js uses the page in Chromium. It controls the mock and three node processes through
// the routes below.
func TestBrowser(t *testing.T) {
	if !*browser {
		t.Skip("needs Node.js and Chromium: make chat")
	}
	chromium, err := exec.LookPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium"))
	if err != nil {
		t.Fatal(err)
	}
	mux, words := http.NewServeMux(), newGate()
	control, page := httptest.NewServer(mux), httptest.NewUnstartedServer(nil)
	t.Cleanup(control.Close)
	t.Cleanup(page.Close)
	n := newNodes(t, "http://"+page.Listener.Addr().String(), control.URL)
	page.Config.Handler = web.Handler(n.token, n.urls)
	page.Start()

	mux.Handle("/{node}/chat/completions", words.count(&model.Mock{Pace: words.wait}))
	mux.HandleFunc("/answer", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, model.MockAnswer(r.FormValue("arg"))) })
	mux.HandleFunc("/allow", func(_ http.ResponseWriter, r *http.Request) { words.change(func() { words.allowed = arg(r) }) })
	mux.HandleFunc("/tasknode", func(w http.ResponseWriter, _ *http.Request) { words.change(func() { fmt.Fprint(w, words.node) }) })
	mux.HandleFunc("/idle", func(_ http.ResponseWriter, r *http.Request) {
		words.await(r.Context(), func() bool { return words.streams == 0 })
	})
	mux.HandleFunc("/kill", func(_ http.ResponseWriter, r *http.Request) { n.kill(arg(r)) })
	mux.HandleFunc("/start", func(_ http.ResponseWriter, r *http.Request) { n.start(arg(r)) })
	mux.HandleFunc("/ready", func(_ http.ResponseWriter, r *http.Request) { n.awaitReady(r.Context()) })

	script := exec.CommandContext(t.Context(), "node", "test/browser.js", chromium, page.URL, control.URL, *screenshots)
	script.Stdout, script.Stderr, script.WaitDelay = t.Output(), t.Output(), time.Minute
	if err := script.Run(); err != nil {
		t.Error(err)
	}
}

func arg(r *http.Request) int {
	n, _ := strconv.Atoi(r.FormValue("arg"))
	return n
}

// gate holds the mock's streams until the test allows more words.
type gate struct {
	mu               sync.Mutex
	changed          *sync.Cond
	allowed, streams int
	// node has opened the newest stream.
	node string
}

func newGate() *gate {
	g := &gate{}
	g.changed = sync.NewCond(&g.mu)
	return g
}

func (g *gate) change(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
	g.changed.Broadcast()
}

func (g *gate) await(ctx context.Context, done func() bool) {
	defer context.AfterFunc(ctx, func() { g.change(func() {}) })()
	g.mu.Lock()
	defer g.mu.Unlock()
	for !done() && ctx.Err() == nil {
		g.changed.Wait()
	}
}

func (g *gate) wait(ctx context.Context, word int) {
	g.await(ctx, func() bool { return word < g.allowed })
}

// count counts the open streams of a mock.
func (g *gate) count(mock http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		g.change(func() { g.streams, g.node = g.streams+1, r.PathValue("node") })
		defer g.change(func() { g.streams-- })
		mock.ServeHTTP(w, r)
	}
}

// nodes are the processes n0, n1 and n2.
type nodes struct {
	t     *testing.T
	token string
	// mockURL is followed by a node's number, so that the mock knows who calls it.
	mockURL string
	urls    []string
	args    [3][]string

	mu        sync.Mutex
	processes [3]*exec.Cmd
	logs      [3]strings.Builder
}

func newNodes(t *testing.T, origin, mockURL string) *nodes {
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	addr := func(offset int) string { return fmt.Sprint("127.0.0.1:", first+offset) }
	n, dir := &nodes{t: t, mockURL: mockURL}, t.TempDir()
	accessFile := filepath.Join(dir, "access.yaml")
	n.token, err = createAccessFile(accessFile)
	if err != nil {
		t.Fatal(err)
	}
	for i := range n.args {
		name := fmt.Sprint("n", i)
		n.urls = append(n.urls, "http://"+addr(i))
		n.args[i] = []string{
			"node", "--name", name, "--data-dir", filepath.Join(dir, name), "--expect", "3", "--partitions", "8",
			"--listen", addr(i), "--peer-listen", addr(10 + i), "--gossip-listen", addr(20 + i),
			"--join", addr(20) + "," + addr(21) + "," + addr(22), "--access-file", accessFile, "--allow-origin", origin,
		}
		n.start(i)
		t.Cleanup(func() {
			n.kill(i)
			if t.Failed() {
				t.Logf("log of %s:\n%s", name, &n.logs[i])
			}
		})
	}
	return n
}

func (n *nodes) start(i int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := program(n.t.Context(), n.args[i]...)
	c.Env, c.Stderr = append(c.Env, fmt.Sprint("CHAT_MODEL_URL=", n.mockURL, "/", i)), &n.logs[i]
	if err := c.Start(); err != nil {
		n.t.Error(err)
		return
	}
	n.processes[i] = c
}

func (n *nodes) kill(i int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.processes[i]; c != nil {
		c.Process.Kill()
		c.Wait()
		n.processes[i] = nil
	}
}

func (n *nodes) awaitReady(ctx context.Context) {
	for _, url := range n.urls {
		for sched.Sleep(ctx, 50*time.Millisecond) == nil {
			if r, err := http.Get(url + "/readyz"); err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK {
				break
			}
		}
	}
}
