package cmd_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// watched is a new project under 'dev --watch'.
type watched struct {
	t         testing.TB
	dir, addr string
	env       []string
	watcher   *exec.Cmd
	output    *bufio.Scanner
}

func newWatched(t testing.TB, goflags string) *watched {
	t.Helper()
	t.Chdir(t.TempDir())
	var out bytes.Buffer
	if code := cmd.Run(t.Context(), []string{"new", "shop"}, cmd.Streams{Out: &out, Err: &out}); code != cmd.ExitOK {
		t.Fatalf("exit code %d: %s", code, &out)
	}
	t.Chdir("shop")
	port, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	w := &watched{t: t, dir: t.TempDir(), addr: fmt.Sprint("127.0.0.1:", port)}
	w.env = append(offline(), "GOFLAGS="+goflags, "GOCACHE="+strings.TrimSpace(string(cache)), "XDG_CACHE_HOME="+w.dir)
	// Get reports the version of the code in the field closed.
	w.replace("behavior.go", "Closed: t.Closed}", "Closed: 0}")
	return w
}

func (w *watched) command() *exec.Cmd {
	c := exec.CommandContext(w.t.Context(), "ringmaster", "dev", "--watch", "--listen", w.addr)
	c.Env = w.env
	return c
}

func (w *watched) start() {
	w.t.Helper()
	w.watcher = w.command()
	out, err := w.watcher.StdoutPipe()
	if err != nil {
		w.t.Fatal(err)
	}
	w.watcher.Stderr = w.watcher.Stdout
	w.output = bufio.NewScanner(out)
	if err := w.watcher.Start(); err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(w.awaitNoProcesses)
	w.await("Ready in")
}

// await reads the output up to a line with a text. An error that it does not wait for fails the test.
func (w *watched) await(text string) {
	w.t.Helper()
	for w.output.Scan() {
		line := w.output.Text()
		if t, ok := w.t.(*testing.T); ok {
			t.Log(line)
		}
		if strings.Contains(line, text) {
			return
		}
		if line == "Waiting for a change." || line == "The previous program keeps running." {
			break
		}
	}
	w.t.Fatalf("the output lacks %q", text)
}

// replace saves a file as editors do, by a rename.
func (w *watched) replace(name, old, with string) {
	w.t.Helper()
	text, err := os.ReadFile(name)
	if err != nil || !bytes.Contains(text, []byte(old)) {
		w.t.Fatalf("%s lacks %q: %v", name, old, err)
	}
	writeFile(w.t, name+".tmp", strings.Replace(string(text), old, with, 1))
	if err := os.Rename(name+".tmp", name); err != nil {
		w.t.Fatal(err)
	}
}

func (w *watched) saveVersion(version int) {
	w.t.Helper()
	w.replace("behavior.go", fmt.Sprintf("Closed: %d}", version-1), fmt.Sprintf("Closed: %d}", version))
}

// post returns the reply without spaces, or "" if the call failed.
func (w *watched) post(path, body, idempotencyKey string) string {
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, "http://"+w.addr+path, strings.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	if idempotencyKey != "" {
		req.Header.Set("Idempotency-Key", idempotencyKey)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusMultipleChoices {
		return ""
	}
	return strings.Join(strings.Fields(string(reply)), "")
}

func (w *watched) get() string { return w.post("/v1/actors/shop/one/Get", "{}", "") }

func (w *watched) poll(done func() bool) {
	for !done() {
		_ = sched.Sleep(context.Background(), 25*time.Millisecond) // the context never ends
	}
}

func (w *watched) awaitVersion(version int) {
	w.poll(func() bool { return strings.Contains(w.get(), fmt.Sprintf(`"closed":"%d"`, version)) })
}

// saveAndAwaitBuild returns once the watcher has started another process.
func (w *watched) saveAndAwaitBuild(version int) {
	w.t.Helper()
	before := w.processes()
	w.saveVersion(version)
	w.poll(func() bool {
		return slices.ContainsFunc(w.processes(), func(p string) bool { return !slices.Contains(before, p) })
	})
}

// processes lists the watcher and its descendants, which inherit its variables.
func (w *watched) processes() (found []string) {
	all, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, name := range all {
		if env, _ := os.ReadFile(name); bytes.Contains(env, []byte("XDG_CACHE_HOME="+w.dir+"\x00")) {
			found = append(found, name)
		}
	}
	return found
}

func (w *watched) awaitNoProcesses() { w.poll(func() bool { return len(w.processes()) == 0 }) }

const trialSource = `package main

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

var Trial = workflow.New[*GetRequest, *Count]("trial")

func trial(r *workflow.Run, _ *GetRequest) (*Count, error) {
	r.Sleep("first", 24*time.Hour)
	return &Count{}, nil
}

func Workflow() *actors.Behavior { return workflow.Define(Trial, trial) }
`

func TestWatch(t *testing.T) {
	testkit.Slow(t)
	// With -gcflags, the watcher uses the packages of 'go build', so this test needs no build cache of its own.
	w := newWatched(t, "-gcflags= "+os.Getenv("GOFLAGS"))
	w.replace("behavior.go", "10 * time.Second", "100 * 24 * time.Hour")
	writeFile(t, "trial.go", trialSource)
	w.replace("main.go", "Behavior()}", "Behavior(), Workflow()}")
	w.start()
	if out, err := w.command().CombinedOutput(); err == nil || !strings.Contains(string(out), "another 'dev --watch' runs") {
		t.Errorf("a second watcher: %v\n%s", err, out)
	}

	// Most saves come during a build, and two during a restart.
	const saves = 30
	for version := 1; version <= saves; version++ {
		w.saveAndAwaitBuild(version)
		if version%12 == 0 {
			w.poll(func() bool { return !strings.Contains(w.get(), fmt.Sprintf(`"closed":"%d"`, version-12)) })
			continue
		}
		w.poll(func() bool {
			return w.post("/v1/actors/shop/one/Add", `{"delta":1}`, fmt.Sprint("save-", version)) != ""
		})
	}
	w.awaitVersion(saves)
	const want = `{"value":"28","closed":"30"}`
	check := func(when string) {
		t.Helper()
		if got := w.get(); got != want {
			t.Fatalf("%s: Get returns %q, want %s", when, got, want)
		}
	}
	check("after all saves")
	w.poll(func() bool { return len(w.processes()) == 2 })

	w.replace("behavior.go", "return count(v.State)", "return cuont(v.State)")
	w.await("undefined: cuont")
	w.await("The previous program keeps running.")
	check("after a compile error")
	w.replace("shop.proto", "int64 value = 1;", "string value = 1;")
	w.await("stored data would be misread")
	w.await("The previous program keeps running.")
	check("after an incompatible change")
	w.replace("shop.proto", "string value = 1;", "int64 value = 1;\r\n  string note = 3;")
	w.await("generating shop.pb.go")
	w.await("The previous program keeps running.")

	if w.post("/v1/workflows/trial/ann", "{}", "") == "" {
		t.Fatal("the run did not start")
	}
	w.replace("trial.go", `"first"`, `"renamed"`)
	w.replace("behavior.go", "return cuont(v.State)", "return count(v.State)")
	w.await("this code parks 1 open run: trial/ann")
	w.post("/v1/dev/advance", `{"by":"2d"}`, "")
	w.poll(func() bool {
		return strings.Contains(w.post("/v1/actors/trial/ann/Status", "{}", ""), `"status":"parked"`)
	})
	// Without timers, only the reload can continue the run.
	(&devCluster{t: t, addr: w.addr}).expect(0, "paused", "pause", "timers")

	writeFile(t, "config/config.go", `package config; func init() { panic("no configuration") }`)
	w.replace("trial.go", `"time"`, `"time"; _ "example.com/shop/config"`)
	w.await("the program ended (exit status 2)")
	w.await("Waiting for a change.")
	w.replace("trial.go", `"renamed"`, `"first"`)
	w.replace("config/config.go", `panic("no configuration")`, "")
	w.await("no longer parked: trial/ann")
	check("after a panic at the start")

	w.saveAndAwaitBuild(saves + 1)
	if err := w.watcher.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = w.watcher.Wait() // it reports the signal
	w.awaitNoProcesses()

	w.start()
	if got := w.get(); got != `{"value":"0","closed":"31"}` {
		t.Errorf("a new watcher without --data-dir: Get returns %q, want no data and the last version", got)
	}
	w.saveAndAwaitBuild(saves + 2)
	w.interrupt()
}

// interrupt stops the watcher, which must leave no process and only its lock file.
func (w *watched) interrupt() {
	w.t.Helper()
	if err := w.watcher.Process.Signal(syscall.SIGINT); err != nil {
		w.t.Fatal(err)
	}
	w.await("stopping")
	if err := w.watcher.Wait(); err != nil {
		w.t.Errorf("after an interrupt: %v", err)
	}
	w.awaitNoProcesses()
	if left, _ := filepath.Glob(filepath.Join(w.dir, "ringmaster", "*")); len(left) != 1 {
		w.t.Errorf("the watcher left %v", left)
	}
}

// BenchmarkReload measures the time from saving a handler to its first answer. With an empty GOCACHE, first-build-s
// is the time of a first build.
func BenchmarkReload(b *testing.B) {
	w := newWatched(b, "")
	began := time.Now()
	w.start()
	first := time.Since(began)
	var took []float64
	for version := 1; b.Loop(); version++ {
		began := time.Now()
		w.saveVersion(version)
		w.awaitVersion(version)
		took = append(took, time.Since(began).Seconds())
		w.await("Reloaded in")
	}
	programs, _ := filepath.Glob(filepath.Join(w.dir, "ringmaster", "*", "bin", "shop"))
	program, err := os.Stat(programs[0])
	if err != nil {
		b.Fatal(err)
	}
	w.interrupt()
	slices.Sort(took)
	b.ReportMetric(took[len(took)/2], "median-s")
	b.ReportMetric(took[len(took)-1], "max-s")
	b.ReportMetric(first.Seconds(), "first-build-s")
	b.ReportMetric(float64(program.Size())/1e6, "program-MB")
}
