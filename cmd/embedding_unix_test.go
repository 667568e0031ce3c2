//go:build unix

package cmd_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// hostVariable names the case that the test's child process runs.
const hostVariable = "RINGMASTER_TEST_HOST"

// hostState describes what belongs to the whole process.
func hostState() string {
	gc := debug.SetGCPercent(100)
	debug.SetGCPercent(gc)
	threads := debug.SetMaxThreads(10000)
	debug.SetMaxThreads(threads)
	var names []string
	flag.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	families, _ := prometheus.DefaultGatherer.Gather()
	for _, f := range families {
		names = append(names, f.GetName())
	}
	return fmt.Sprintf("%v %p %p %v %v", os.Environ(), slog.Default(), http.DefaultTransport, names,
		[]any{gc, debug.SetMemoryLimit(-1), threads, runtime.GOMAXPROCS(0), runtime.MemProfileRate, signal.Ignored(syscall.SIGPIPE)})
}

// host embeds a node, and ends in the way that its case names.
func host(t *testing.T, name, dir string) {
	crashes, err := os.Create(filepath.Join(dir, "own-crashes"))
	if err != nil || debug.SetCrashOutput(crashes, debug.CrashOptions{}) != nil {
		t.Fatal("cannot set the crash output:", err)
	}
	if name == "stops" {
		signal.Ignore(syscall.SIGPIPE)
	}
	before := hostState()
	node, err := cluster.Start(t.Context(), cluster.Config{
		Behaviors: []*actors.Behavior{counter.Behavior()}, Dir: filepath.Join(dir, "data"), Partitions: 1,
		Listen: "127.0.0.1:0", PeerListen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := counter.Add.Call(t.Context(), node.Client(), "a", &counterpb.AddRequest{Delta: 1}); err != nil {
		t.Fatal(err)
	}
	if after := hostState(); after != before {
		t.Fatalf("the process changed from\n%s\nto\n%s", before, after)
	}
	fmt.Println("the node served")
	if name == "stops" {
		if err := node.Stop(context.Background()); err != nil || hostState() != before {
			t.Fatalf("the stop failed or changed the process: %v", err)
		}
	}
	for name == "prints" { // the node catches the signal while it logs
		fmt.Fprintln(os.Stderr, "a line of the host")
	}
	go panic("the host's own crash")
	select {}
}

// The host's standard error has no reader, and is the node's log.
func TestEmbeddedNodeLeavesItsHostAlone(t *testing.T) {
	if name, dir, child := strings.Cut(os.Getenv(hostVariable), " "); child {
		host(t, name, dir)
	}
	t.Parallel()
	for _, name := range []string{"panics", "stops", "prints"} {
		dir := t.TempDir()
		reader, broken, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		reader.Close()
		defer broken.Close()
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=2m")
		child.Env = append(os.Environ(), hostVariable+"="+name+" "+dir)
		child.Stderr = broken
		out, err := child.Output()
		ended, ok := errors.AsType[*exec.ExitError](err)
		if !ok || string(out) != "the node served\n" {
			t.Fatalf("a host that %s: %v: %s", name, err, out)
		}
		report, _ := os.ReadFile(filepath.Join(dir, "own-crashes"))
		if name == "prints" {
			if status, _ := ended.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGPIPE {
				t.Errorf("a host that prints to a broken pipe ended with %v", err)
			}
		} else if !strings.Contains(string(report), "the host's own crash") {
			t.Errorf("a host that %s ended with %v, and its crash output has %q", name, err, report)
		}
	}
}

// Package expvar registers /debug/vars. Pebble imports it through Prometheus, so no program with a node can avoid it.
func TestImportsPublishNoProfiles(t *testing.T) {
	for _, path := range []string{"/", "/metrics", "/debug/pprof/", "/debug/pprof/cmdline", "/debug/requests", "/debug/events"} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		if _, pattern := http.DefaultServeMux.Handler(request); pattern != "" {
			t.Errorf("the default mux serves %s", pattern)
		}
	}
}
