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
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/examples/chat/model"
	"github.com/ringmaster/ringmaster/examples/chat/web"
	"github.com/ringmaster/ringmaster/examples/webdemo"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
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
	mux := http.NewServeMux()
	words := newGate()
	control := httptest.NewServer(mux)
	page := httptest.NewUnstartedServer(nil)
	t.Cleanup(control.Close)
	t.Cleanup(page.Close)
	accessFile := filepath.Join(t.TempDir(), "access.yaml")
	token, err := webdemo.CreateAccessFile(t.Context(), accessFile, demo.Kinds...)
	if err != nil {
		t.Fatal(err)
	}
	n := testnodes.New(t, func(node int) *exec.Cmd {
		c := program(t.Context(), "--access-file", accessFile, "--allow-origin", "http://"+page.Listener.Addr().String())
		c.Env = append(c.Env, fmt.Sprint("CHAT_MODEL_URL=", control.URL, "/", node)) // so the mock knows who calls it
		return c
	})
	n.StartAll()
	page.Config.Handler = web.Handler(token, n.URLs)
	page.Start()

	mux.Handle("/{node}/chat/completions", words.count(&model.Mock{Pace: words.wait}))
	mux.HandleFunc("/answer", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, model.MockAnswer(r.FormValue("arg"))) })
	mux.HandleFunc("/allow", func(_ http.ResponseWriter, r *http.Request) { words.change(func() { words.allowed = arg(r) }) })
	mux.HandleFunc("/tasknode", func(w http.ResponseWriter, _ *http.Request) { words.change(func() { fmt.Fprint(w, words.node) }) })
	mux.HandleFunc("/idle", func(_ http.ResponseWriter, r *http.Request) {
		words.await(r.Context(), func() bool { return words.streams == 0 })
	})
	mux.HandleFunc("/kill", func(_ http.ResponseWriter, r *http.Request) { n.Kill(arg(r)) })
	mux.HandleFunc("/start", func(_ http.ResponseWriter, r *http.Request) { n.Start(arg(r)) })
	mux.HandleFunc("/ready", func(_ http.ResponseWriter, r *http.Request) { n.AwaitReady(r.Context()) })

	n.RunScript("test/browser.js", chromium, page.URL, control.URL, *screenshots)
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
		g.change(func() {
			g.streams++
			g.node = r.PathValue("node")
		})
		defer g.change(func() { g.streams-- })
		mock.ServeHTTP(w, r)
	}
}
