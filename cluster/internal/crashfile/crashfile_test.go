package crashfile

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

var work = crashes.Task(&messages.Work{Kind: "job", Key: "a", Name: "Work"}, "id")

func open(dir string) (*Files, *crashes.Guard) {
	clock := func() int64 { return time.Now().UnixNano() }
	return Open(dir, true, crashes.Config{Node: "n1", Clock: clock, Steady: clock, Logger: slog.New(slog.DiscardHandler)})
}

func recurse(n int) int { return recurse(n+1) + 1 } //nolint:staticcheck // the overflow is the purpose

func fail() { panic("secret") }

func writeForever(m map[int]int) {
	for i := 0; ; i++ {
		m[i%8]++
	}
}

func signalSelf(s os.Signal) {
	self, _ := os.FindProcess(os.Getpid())
	_ = self.Signal(s)
}

var endings = map[string]func(){
	"panic":    func() { go fail() },
	"overflow": func() { debug.SetMaxStack(1 << 20); os.Exit(recurse(0)) },
	"map":      func() { m := map[int]int{}; go writeForever(m); writeForever(m) },
	"exit":     func() { os.Exit(1) },
	"kill":     func() { signalSelf(os.Kill) },
	"quit":     func() { signalSelf(syscall.SIGQUIT) },
}

// TestMain is also the process that ends.
func TestMain(m *testing.M) {
	end := endings[os.Getenv("CRASHFILE_END")]
	if end == nil {
		m.Run()
		return
	}
	_, guard := open(os.Getenv("CRASHFILE_DIR"))
	guard.Heard(&messages.CrashRecords{WatchMs: 60_000})
	guard.Begin(work)
	end()
	time.Sleep(time.Minute) // the deadline for the end of the process
}

func endProcess(t *testing.T, dir, ending string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0])
	c.Env = append(os.Environ(), "CRASHFILE_END="+ending, "CRASHFILE_DIR="+dir, "GORACE=report_bugs=0")
	if out, err := c.CombinedOutput(); err == nil {
		t.Fatalf("the process did not fail: %s", out)
	}
}

func TestEvidenceOfRealProcesses(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs signals")
	}
	for ending, want := range map[string]string{
		"panic": "panic in crashfile.fail", "overflow": "stack overflow in crashfile.recurse",
		"map":  "fatal error in crashfile.writeForever",
		"exit": "", "kill": "", "quit": "",
	} {
		t.Run(ending, func(t *testing.T) {
			dir := t.TempDir()
			endProcess(t, dir, ending)
			f := &Files{dir: filepath.Join(dir, subdirectory)}
			m := readHost()
			m.kills = machine.MemoryKills{}
			d := f.readDeath(m)
			if d.Cause != want || strings.HasPrefix(d.Label, "job/task Work ") != (want != "") || len(d.Running) != 1 || d.AliveAt == 0 {
				t.Errorf("got %+v, want the cause %q", d, want)
			}
			m.boot++
			if d := f.readDeath(m); (want == "" && d != nil) || (want != "" && len(d.Running) > 0) {
				t.Errorf("after a power loss: %+v", d)
			}
		})
	}
}

func TestHoldOutlivesProcesses(t *testing.T) {
	dir := t.TempDir()
	endProcess(t, dir, "panic")
	endProcess(t, dir, "panic")
	for start := range 2 {
		f, guard := open(dir)
		if guard.Admit(work).GetHold() == 0 || guard.Concerns("other") != (start == 0) {
			t.Errorf("start %d: want a hold, and a watch only after the crash", start)
		}
		f.Close()
	}
}

func TestDamagedFilesCountAsEmpty(t *testing.T) {
	dir := t.TempDir()
	endProcess(t, dir, "panic")
	for _, name := range []string{runningFile, reportFile, recordsFile, historyFile, killsFile} {
		if err := os.WriteFile(filepath.Join(dir, subdirectory, name), []byte("\xff\xff"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f, guard := open(dir)
	defer f.Close()
	if guard.Concerns("job") {
		t.Error("the guard has records")
	}
	// A write to the mapped file now faults.
	if err := os.Truncate(f.path(runningFile), 0); err == nil {
		f.Write(1, crashes.Running{ID: 1})
	}
}

func TestOutOfMemoryNamesNobody(t *testing.T) {
	const report = "\nruntime stack:\nruntime.throw({0x4a, 0x16})\n\tpanic.go:1229\nruntime.(*mheap).grow(0x57, 0x2)\n\tmheap.go:1628\n\n" +
		"goroutine 7 gp=0x2 m=0 mp=0x5 [running labels:{\"ringmaster_work\": \"job/Do 1f\"}]:\nmain.f()\n\tmain.go:3\n"
	if cause, label := parseReport(report); cause != "out of memory" || label != "" {
		t.Errorf("got %q and the label %q", cause, label)
	}
}

func TestReportsOfEachGoVersion(t *testing.T) {
	for _, header := range []string{
		`goroutine 7 [running labels:{"ringmaster_work": "job/Do 1f"}]:`,
		`goroutine 7 [running] {ringmaster_work: "job/Do 1f"}:`,
		`goroutine 7 gp=0x2 m=0 mp=0x5 [running, locked to thread] {a: b, ringmaster_work: "job/Do 1f", z: "[x]"}:`,
	} {
		report := "panic: x\n\n" + header + "\nmain.f()\n\tmain.go:3\n\ngoroutine 1 [select]:\nmain.main()\n"
		if cause, label := parseReport(report); cause != "panic in main.f" || label != "job/Do 1f" {
			t.Errorf("%s: got %q and the label %q", header, cause, label)
		}
	}
}

func TestHistoryLastsUntilAnOrderlyStop(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		endProcess(t, dir, "exit")
		endProcess(t, dir, "panic")
		f, _ := open(dir)
		if got := f.History(); len(got) != 2 || got[1].Cause != "panic in crashfile.fail" {
			t.Errorf("got %+v, want an exit and a panic", got)
		}
		f.Close()
	}
}

func TestSurvivedKillsDoNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &Files{dir: t.TempDir()}
		survived := machine.MemoryKills{Machine: 1}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		f.followKills(ctx, machine.MemoryKills{}, func() machine.MemoryKills { return survived })
		if f.killedForMemory(survived) || !f.killedForMemory(machine.MemoryKills{Machine: 2}) {
			t.Error("want only the second kill to count")
		}
	})
}
