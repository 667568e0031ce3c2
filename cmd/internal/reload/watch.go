// Package reload rebuilds and restarts a program when its sources change, for 'dev --watch'.
//
// The watcher runs no cluster. It generates code, builds the program, and starts it as its child with its own
// arguments. It stops the previous child only after a build has succeeded. A change during a build cancels that build.
package reload

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/project"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Config describes what to watch and to run.
type Config struct {
	*term.Terminal
	// Program is how the user started the watcher, and Args is its command line.
	Program term.Program
	Args    []string
	// Commands are passed on to the child.
	Commands term.Outline
	// DataDir is not watched, and Seed is. Both may be empty.
	DataDir, Seed string
	// Generate enables the generation of code from proto files.
	Generate bool
	// Debug makes builds that a debugger can read.
	Debug bool
}

// watcher is used by one goroutine.
type watcher struct {
	*Config
	builder *builder
	sources *sources
	// generated has the files that the generator reads and writes, as of its last success.
	generated snapshot
	// running is nil while no child runs.
	running *process
}

// Watch runs the program of the working directory until the context ends.
func Watch(ctx context.Context, cfg *Config) error {
	b, err := newBuilder(ctx, cfg)
	if err != nil {
		return err
	}
	work, release, err := claimWorkDir(b)
	if err != nil {
		return err
	}
	defer release()
	b.work = work
	w := &watcher{Config: cfg, builder: b, sources: newSources(b.root, cfg.DataDir, cfg.Seed)}
	defer w.stopChild()
	if w.underGoRun() {
		ctx = untilOrphaned(ctx)
	}
	w.run(ctx)
	w.Say("stopping")
	return nil
}

// claimWorkDir locks and empties the program's directory in the user's cache. Its name is fixed, so that the next
// watcher removes what a killed one has left.
func claimWorkDir(b *builder) (dir string, release func(), err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", nil, fmt.Errorf("--watch needs a cache directory: %w", err)
	}
	id := sha256.Sum256([]byte(b.root + "\n" + b.pkg))
	dir = filepath.Join(cache, "ringmaster", fmt.Sprintf("watch-%x", id[:8]))
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return "", nil, err
	}
	unlock, err := files.TryLock(dir + ".lock")
	if errors.Is(err, files.ErrLocked) {
		return "", nil, exit.Errorf(exit.Usage, "another 'dev --watch' runs %s; use that one, or stop it first", b.pkg)
	} else if err != nil {
		return "", nil, err
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		unlock()
		return "", nil, err
	}
	return dir, func() {
		_ = os.RemoveAll(dir) // the next watcher tries again
		unlock()
	}, nil
}

func (w *watcher) underGoRun() bool { return strings.HasPrefix(w.Program.Executable, "go run ") }

// untilOrphaned returns a context that also ends with the parent process: 'go run' does not pass signals on.
func untilOrphaned(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	parent := os.Getppid()
	go func() {
		defer cancel()
		for os.Getppid() == parent {
			if sched.Sleep(ctx, time.Second) != nil {
				return
			}
		}
	}()
	return ctx
}

func (w *watcher) run(ctx context.Context) {
	if now := w.sources.scan(); !now.hasEditedProto() {
		w.generated = w.sources.ofGenerator(now) // the project may have been generated with other flags
	}
	for first := true; ctx.Err() == nil; first = false {
		changed := time.Now()
		seen, err := w.prepare(ctx)
		// current ends at the next change.
		current, cancel := context.WithCancel(ctx)
		scanning := make(chan []string, 1)
		go func() {
			defer cancel()
			scanning <- w.sources.awaitChange(current, seen)
		}()
		if err == nil {
			err = w.deploy(current, seen, first, changed)
		}
		if err != nil && current.Err() == nil {
			w.report(err)
		}
		w.supervise(current)
		if names := <-scanning; len(names) > 0 {
			w.Say("%s changed; building", summarize(names))
		}
	}
}

// prepare updates the generated code and the list of sources, and returns the state of the sources to build.
func (w *watcher) prepare(ctx context.Context) (snapshot, error) {
	for {
		seen := w.sources.scan()
		if err := w.generate(ctx, w.sources.ofGenerator(seen)); err != nil {
			return seen, err
		}
		if w.sources.importsChanged(seen) {
			in, err := w.builder.inspect(ctx)
			if err != nil {
				w.sources.forgetImports()
				return seen, err
			}
			w.sources.setInputs(in)
		}
		if ctx.Err() != nil || maps.Equal(seen, w.sources.scan()) {
			return seen, ctx.Err()
		}
	}
}

func (w *watcher) generate(ctx context.Context, input snapshot) error {
	if !w.Generate || !input.hasProto() || maps.Equal(input, w.generated) {
		return nil
	}
	var tree project.TreeConfig
	if project.Shown(w.builder.root) != "." {
		tree.Roots = []string{w.builder.root}
	}
	update, err := project.Plan(ctx, tree, nil)
	if errors.Is(err, project.ErrNoProtos) { // they all belong to vendored or nested modules
		w.generated = input
		return nil
	}
	if err != nil {
		return err
	}
	stale := update.Stale()
	if len(stale) == 0 {
		w.generated = input
		return nil
	}
	for _, note := range update.Notes {
		w.Say("note: %s", note)
	}
	w.builder.fresh = false
	w.Say("generating %s", strings.Join(stale, ", "))
	return update.Write(io.Discard)
}

// deploy builds the program, and replaces the child if the result differs.
func (w *watcher) deploy(ctx context.Context, seen snapshot, first bool, changed time.Time) error {
	// 'go run' has just built the watcher from the same sources, so it can serve during the first build.
	standIn := first && w.builder.fresh && w.underGoRun() && !w.Debug
	if standIn {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		if err := w.startChild(self, changed); err != nil {
			return err
		}
	}
	if first {
		w.Say("building %s for reloads; the first build can take minutes", w.builder.pkg)
	}
	executable, err := w.builder.build(ctx, seen)
	if err != nil {
		return err
	}
	if first {
		defer w.Say("watching %s", w.builder.root)
	}
	switch {
	case standIn:
		return nil
	case w.running != nil && w.running.runs(executable):
		w.Say("the program is unchanged")
		return nil
	}
	w.stopChild()
	return w.startChild(executable, changed)
}

func (w *watcher) report(err error) {
	next := "Waiting for a change."
	if w.running != nil && !w.running.hasExited() {
		next = "The previous program keeps running."
	}
	fmt.Fprintf(w.Err, "%s %s\n%s\n", w.PaintErr(term.Red, "error:"), w.Pasteable(strings.TrimSpace(err.Error())), next)
}

// supervise waits until the context ends, and reports a child that exits meanwhile. It does not restart the child,
// which would probably fail again.
func (w *watcher) supervise(ctx context.Context) {
	if w.running != nil {
		select {
		case <-ctx.Done():
		case <-w.running.exited:
			// Ctrl-C reaches both processes, and may end the child first.
			if sched.Sleep(ctx, pollInterval) == nil {
				err := fmt.Errorf("the program ended (%v)", w.running.cmd.ProcessState)
				w.stopChild()
				w.report(err)
			}
		}
	}
	<-ctx.Done()
}

func (w *watcher) startChild(executable string, changed time.Time) (err error) {
	child := Child{Work: w.builder.work, Program: w.Program.Name(), Commands: w.Commands, Changed: changed}
	w.running, err = startProcess(w.Terminal, executable, slices.Concat(w.builder.prefix, w.Args), &child)
	return err
}

func (w *watcher) stopChild() {
	if w.running != nil && !w.running.stop() {
		w.Say("the program did not stop within %v, and was killed", stopLimit)
	}
	w.running = nil
}

// summarize names the first of some files.
func summarize(names []string) string {
	if len(names) > 1 {
		return project.Shown(names[0]) + " and " + term.Quantity(len(names)-1, "other file")
	}
	return project.Shown(names[0])
}
