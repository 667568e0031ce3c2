package doctest

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Time limits for a page's servers and commands on a slow machine.
const (
	// A command such as 'go run' first compiles its server.
	readyWithin = 3 * time.Minute
	shownWithin = 30 * time.Second
	// A page may build a program several times.
	sessionWithin = 8 * time.Minute
	// The tutorial's nine pages share one session.
	tutorialWithin = 15 * time.Minute
)

// A session runs the commands of one page in one bash.
type session struct {
	t       *testing.T
	ports   ports
	dir     string // output of the commands
	bash    *exec.Cmd
	in      io.Writer
	replies *bufio.Scanner
	count   int
	// servers are the background commands; waitFor has those that must be
	// ready before the next command.
	servers []background
	waitFor []background
}

// A background is a command that runs until it is interrupted.
type background struct {
	// addr is its client address, and file has its output.
	pid, addr, file string
	// interrupted is the exit code that Ctrl-C causes in a parent such as make, even if its program exits with 0.
	interrupted string
}

var interruptedCodes = map[string]string{"go": "1", "make": "130"}

// newSession starts bash in dir, with the program first in its PATH.
func newSession(t *testing.T, dir, bin string, within time.Duration) *session {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), within)
	s := &session{t: t, ports: freePorts(t), dir: t.TempDir()}
	home := "127.0.0.1:" + strconv.Itoa(s.ports.first)
	s.bash = exec.CommandContext(ctx, "bash", "--noprofile", "--norc")
	// Bash stops its servers even if this test's process dies, because its input
	// ends.
	s.bash.Cancel = func() error { return s.bash.Process.Signal(syscall.SIGTERM) }
	s.bash.WaitDelay = shownWithin
	s.bash.Dir = dir
	s.bash.Env = append(os.Environ(),
		"PATH="+bin+string(filepath.ListSeparator)+os.Getenv("PATH"),
		"TMPDIR="+t.TempDir(),                     // a page may leave data directories there
		"GOFLAGS=-gcflags= "+os.Getenv("GOFLAGS"), // so that 'dev --watch' shares the cache of 'go build'
		"MAKEFLAGS=", "MAKELEVEL=", // under 'make check', a page's make would print its directory
		"RINGMASTER_LISTEN="+home, "RINGMASTER_ADDR="+home, "NO_COLOR=1")
	in, err := s.bash.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := s.bash.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	s.in = in
	s.replies = bufio.NewScanner(out)
	if err := s.bash.Start(); err != nil {
		t.Fatalf("bash is needed to run the console blocks: %v", err)
	}
	t.Cleanup(func() {
		defer cancel()
		defer func() {
			in.Close()
			if err := s.bash.Wait(); err != nil {
				s.kill()
				t.Errorf("the session ended with %v", err)
			}
			t.Logf("the commands used %v of CPU time", s.bash.ProcessState.UserTime()+s.bash.ProcessState.SystemTime())
		}()
		s.stop()
	})
	if _, err := io.WriteString(in, ownGroups+"; "+killServers+"\n"); err != nil {
		t.Fatal(err)
	}
	return s
}

// ownGroups gives each background command its own process group. The flag -m works only
// with a terminal.
const ownGroups = `set -m`

// killServers makes bash kill its remaining background commands when it exits, with their
// process groups, because 'go run' has a child. Normally stop has ended them before; this
// covers tests that fail or are killed.
const killServers = `trap 'for leader in $(jobs -p); do kill -KILL -- "-$leader"; ` +
	`done 2>/dev/null; trap - EXIT; exit' EXIT HUP INT PIPE TERM`

// kill kills the remaining servers if bash could not.
func (s *session) kill() {
	for _, b := range s.servers {
		if n, err := strconv.Atoi(b.pid); err == nil && n > 1 {
			_ = signalGroup(n, syscall.SIGKILL) // usually it has exited already
		}
	}
}

// ask runs a script in bash and returns the line it prints.
func (s *session) ask(script string) string {
	s.t.Helper()
	if _, err := io.WriteString(s.in, script+"\n"); err != nil {
		s.t.Fatal(err)
	}
	if !s.replies.Scan() {
		s.t.Fatalf("bash exited: %v", s.replies.Err())
	}
	return s.replies.Text()
}

// run runs one command and compares its output with the page.
func (s *session) run(c command) {
	s.t.Helper()
	if c.edits != "" {
		s.edit(c)
		return
	}
	s.count++
	file := filepath.Join(s.dir, strconv.Itoa(s.count))
	if c.server() {
		s.serve(c, file)
		return
	}
	s.ready(c)
	deadline := time.Now().Add(shownWithin)
	code, out := s.try(c, file)
	for tick := time.NewTicker(250 * time.Millisecond); c.looks() &&
		(!c.matches(out) || code != "0") && time.Now().Before(deadline); <-tick.C {
		code, out = s.try(c, file)
	}
	if testing.Verbose() {
		s.t.Logf("%s:%d: %s\n%s", c.page, c.line, c.text, out)
	}
	if !c.matches(out) {
		s.t.Fatalf("%s:%d: %s\nprinted:\n%s\nthe page shows:\n%s", c.page, c.line, c.text, out, strings.Join(c.output, "\n"))
	} else if code != "0" {
		s.t.Fatalf("%s:%d: %s\nexit code %s; it printed:\n%s", c.page, c.line, c.text, code, out)
	}
}

// edit applies a diff to a file in the session's working directory.
func (s *session) edit(c command) {
	s.t.Helper()
	file := filepath.Join(s.ask("pwd"), c.edits)
	before, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatalf("%s:%d: %v", c.page, c.line, err)
	}
	after, err := applyDiff(string(before), c.text)
	if err != nil {
		s.t.Fatalf("%s:%d: %s: %v", c.page, c.line, c.edits, err)
	}
	if err := os.WriteFile(file, []byte(after), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// try runs a command until it exits.
func (s *session) try(c command, file string) (code, out string) {
	s.t.Helper()
	code = s.ask(fmt.Sprintf("{ %s\n} </dev/null >'%s' 2>&1; echo $?", s.ports.in(c.text), file))
	return code, s.read(file)
}

var inBackground = regexp.MustCompile(`&( *\w+=\$!)?$`)

// serve starts a background command.
func (s *session) serve(c command, file string) {
	s.t.Helper()
	text := c.text
	// Two sessions would collide on a node's default ports. Those in the text are replaced by free ones.
	if !strings.Contains(text, "--peer-listen") && !portFlag.MatchString(text) {
		text = strings.Replace(text, "ringmaster node ", "ringmaster node --peer-listen 127.0.0.1:7421 --gossip-listen 127.0.0.1:7422 ", 1)
	}
	text = s.ports.in(text)
	script := fmt.Sprintf("{ %s\n} </dev/null >'%s' 2>&1; echo $!", text, file)
	if !inBackground.MatchString(text) {
		script = fmt.Sprintf("exec %s </dev/null >'%s' 2>&1 & echo $!", text, file)
	}
	parent, _, _ := strings.Cut(text, " ")
	b := background{pid: s.ask(script), addr: s.listens(text), file: file, interrupted: interruptedCodes[parent]}
	s.servers = append(s.servers, b)
	s.waitFor = append(s.waitFor, b)
	s.await(c, "the output on the page", readyWithin, func() bool { return c.matches(s.read(file)) }, file)
}

func (s *session) read(file string) string {
	out, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		s.t.Fatal(err)
	}
	return s.ports.back(obituary.ReplaceAllString(string(out), ""))
}

// obituary matches bash's messages about killed background commands, which appear at any
// time.
var obituary = regexp.MustCompile(`(?m)^bash: line \d+: +\d+ (Killed|Terminated) .*\n`)

var (
	listenFlag = regexp.MustCompile(`--listen[ =](\S+)`)
	portFlag   = regexp.MustCompile(` node .*--port (\d+)`)
)

// listens returns a server's client address.
func (s *session) listens(text string) string {
	if m := listenFlag.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	if m := portFlag.FindStringSubmatch(text); m != nil {
		return "127.0.0.1:" + m[1]
	}
	return "127.0.0.1:" + strconv.Itoa(s.ports.first)
}

// ready waits until all servers started so far are ready, as a user would before typing
// the next command.
func (s *session) ready(c command) {
	s.t.Helper()
	for _, b := range s.waitFor {
		s.await(c, b.addr+" to be ready", readyWithin, func() bool { return answers(s.t, "http", b.addr) }, b.file)
	}
	s.waitFor = nil
}

// prober asks only whether a node of the test is ready, so it does not need the node's authority.
var prober = &http.Client{Transport: &http.Transport{
	TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
}}

func answers(t *testing.T, scheme, addr string) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), shownWithin)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+addr+"/readyz", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := prober.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusBadRequest {
		// A node with TLS rejects plain HTTP as soon as it listens, which is before it is ready.
		text, err := io.ReadAll(resp.Body)
		return err == nil && strings.Contains(string(text), "HTTPS server") && answers(t, "https", addr)
	}
	return resp.StatusCode == http.StatusOK
}

// await polls a condition until a deadline.
func (s *session) await(c command, what string, within time.Duration, done func() bool, file string) {
	s.t.Helper()
	deadline := time.Now().Add(within)
	for tick := time.NewTicker(100 * time.Millisecond); !done(); <-tick.C {
		if time.Now().After(deadline) {
			s.t.Fatalf("%s:%d: %s\nwaited %v for %s; it printed:\n%s\nthe page shows:\n%s",
				c.page, c.line, c.text, within, what, s.read(file), strings.Join(c.output, "\n"))
		}
	}
}

// stop interrupts the servers, like Ctrl-C, and expects exit code 0. The page may have
// stopped some of them itself.
func (s *session) stop() {
	left := map[background]bool{}
	for _, b := range s.servers {
		n, err := strconv.Atoi(b.pid)
		if err != nil {
			s.t.Errorf("bash gave the pid %q", b.pid)
			continue
		}
		// The shell gave each background command a process group of its own.
		switch err := signalGroup(n, syscall.SIGINT); {
		case err == nil:
			left[b] = true
		case !errors.Is(err, syscall.ESRCH):
			s.t.Errorf("interrupt the server with pid %d: %v", n, err)
		}
	}
	for b := range left {
		if code := s.ask("wait " + b.pid + "; echo $?"); code != "0" && code != b.interrupted {
			s.t.Errorf("a server of the page ended with exit code %s after Ctrl-C", code)
		}
	}
	s.servers, s.waitFor = nil, nil
}
