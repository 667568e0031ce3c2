package doctest

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// A console block shows what a user types and sees:
//
//	$ ringmaster status
//	HEALTHY  3 of 3 nodes, all 256 partitions have a master and 3 replicas   epoch 12
//
// A line with "$ " is a command, which continues after a "\" at its end. The lines up to the
// next command are its expected output. Each page runs as one bash session, from top to
// bottom. Expected output shows the values of a real run; output_test.go says which of them may
// differ. A command without expected output may print anything but must succeed.
//
// Servers (ringmaster dev or node) run in the background until the page ends, as in another
// terminal. The next command waits until they are ready. Commands that only read are repeated
// until they match, because a cluster needs a moment to detect changes.
//
// A block of another language with a file name, such as "```go purse.go", is written to that
// file at this point of the session. A block "```diff purse.go" edits the file; see applyDiff.
//
// The chapters of the tutorial run as one session, in the order of their names. Each chapter's
// servers stop at its end.
//
// A line "<!-- from scratch -->" ends the session. The commands below it start in a new one, with
// an empty directory and no servers, so that a reader can begin at that section.
//
// Ports on the pages are replaced by free ones.

// A command is a command on a page, with its expected output.
type command struct {
	page   string
	line   int
	text   string
	output []string
	// varies matches the values in output that the page declares to differ between runs.
	varies []*regexp.Regexp
	// edits names the file to which text applies as a diff. It is empty for other commands.
	edits string
}

// consoleCommands finds the commands of a page.
func consoleCommands(page, text string) []command {
	var all []command
	var varies []*regexp.Regexp
	inBlock, inFile, goesOn := false, false, false
	for n, line := range strings.Split(text, "\n") {
		switch {
		case inFile:
			last := &all[len(all)-1]
			inFile = line != "```"
			if inFile {
				last.text += line + "\n"
			} else if last.edits == "" {
				last.text += endOfFile
			}
		case !inBlock && fileBlock.MatchString(line):
			c := command{page: page, line: n + 1}
			if name := fileBlock.FindStringSubmatch(line)[1]; strings.HasPrefix(line, "```diff ") {
				c.edits = name
			} else {
				c.text = "cat >" + name + " <<'" + endOfFile + "'\n"
			}
			all = append(all, c)
			inFile = true
		case strings.HasPrefix(line, "```"):
			inBlock = line == "```console"
			goesOn = false
		case !inBlock:
			varies = append(varies, declaredToVary(line)...)
		case goesOn:
			last := &all[len(all)-1]
			last.text += "\n" + line
			goesOn = strings.HasSuffix(line, `\`)
		case strings.HasPrefix(line, "$ "):
			all = append(all, command{page: page, line: n + 1, text: line[2:], varies: varies})
			goesOn = strings.HasSuffix(line, `\`)
		case len(all) > 0:
			last := &all[len(all)-1]
			last.output = append(last.output, line)
		}
	}
	return all
}

const fromScratch = "<!-- from scratch -->"

// sessions groups the commands of a page by the session in which they run.
func sessions(page, text string) [][]command {
	var all [][]command
	linesBefore := 0
	for part := range strings.SplitSeq(text, fromScratch) {
		if commands := consoleCommands(page, strings.Repeat("\n", linesBefore)+part); len(commands) > 0 {
			all = append(all, commands)
		}
		linesBefore += strings.Count(part, "\n")
	}
	return all
}

// fileBlock matches the start of a block that is written to a file. No file on a page
// contains the line endOfFile.
var fileBlock = regexp.MustCompile("^```[a-z]+ ([a-zA-Z_./]+)$")

const endOfFile = "END OF THE FILE"

// goBlocks finds the complete Go files of a page, by line.
func goBlocks(text string) map[int]string {
	blocks := map[int]string{}
	at := 0
	for n, line := range strings.Split(text, "\n") {
		switch {
		case line == "```go":
			at = n + 1
		case strings.HasPrefix(line, "```"):
			at = 0
		case at > 0:
			blocks[at] += line + "\n"
		}
	}
	for n, b := range blocks {
		if !strings.Contains(b, "\npackage ") && !strings.HasPrefix(b, "package ") {
			delete(blocks, n) // a fragment
		}
	}
	return blocks
}

// stock returns the command with ringmaster in place of the tutorial's program, which has the same commands.
func (c command) stock() string {
	if rest, found := strings.CutPrefix(c.text, tutorialProgram+" "); found {
		return "ringmaster " + rest
	}
	return c.text
}

// 'node' followed by a word is a subcommand, which exits by itself.
var server = regexp.MustCompile(`^((go run \./cmd/ringmaster|ringmaster|go run \.) (dev|node|subscription listen)|make dev)( [^a-z]|$)`)

func (c command) server() bool { return server.MatchString(c.stock()) }

// looking matches commands that only read, and whose answer may lag.
var looking = regexp.MustCompile(strings.Join([]string{
	`^(\./myapp )?ringmaster (status|members|ring|partitions|tree|events|indexes|actors|doctor|tasks|topics|failing$)\b`,
	`^ringmaster (rebalance (status|plan)|subscription (list|show)|workflow (list|status|steps|versions))\b`,
	`^ringmaster call \S+ (Balance|Get|Holder|Level|Owner|Status)\b`, // an actor's messages may still be in transit
	`^ringmaster call .* --max-lag `,
	`^curl .*(Read: stale|/metrics|/watch\b|where=)`,
}, "|"))

func (c command) looks() bool { return looking.MatchString(c.stock()) }

// pages returns the documents whose blocks are tested.
func pages(t *testing.T) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, s := range testkit.SourceFiles(t) {
		if path.Ext(s.Path) == ".md" {
			found[s.Path] = s.Text
		}
	}
	return found
}

// The pages use ports from pagePort on, 10 for each node.
const (
	pagePort  = 7420
	pagePorts = 40
)

var port = regexp.MustCompile(`\b74[2-5]\d\b`)

// ports replaces a page's ports with a block of free ones.
type ports struct{ first int }

func (p ports) in(text string) string {
	return port.ReplaceAllStringFunc(text, func(shown string) string {
		n, err := strconv.Atoi(shown)
		if err != nil {
			return shown
		}
		return strconv.Itoa(p.first + n - pagePort)
	})
}

var fiveDigits = regexp.MustCompile(`\b\d{5}\b`)

// back replaces them with the page's ports again.
func (p ports) back(text string) string {
	return fiveDigits.ReplaceAllStringFunc(text, func(printed string) string {
		n, err := strconv.Atoi(printed)
		if err != nil || n < p.first || n >= p.first+pagePorts {
			return printed
		}
		return strconv.Itoa(pagePort + n - p.first)
	})
}

// freePorts reserves a block of ports until the test ends.
func freePorts(t *testing.T) ports {
	t.Helper()
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return ports{first}
}

// buildRingmaster builds the program for the pages, unless an earlier test has, and returns its directory.
func buildRingmaster(t *testing.T) string {
	t.Helper()
	program := filepath.Join(binDir, "ringmaster")
	if _, err := os.Stat(program); err != nil {
		testkit.BuildAt(t, "cmd/ringmaster", program)
	}
	return binDir
}

// The README's main commands: one runs the tests, the other starts a cluster.
const (
	testCommand = "go test ./..."
	mainCommand = "make dev"
)

// runs is false for the README's test command, which would run this test again.
func (c command) runs() bool { return c.page != "README.md" || c.text != testCommand }

// expensive matches commands that compile a program, put a cluster under load, or need more than Go.
var expensive = regexp.MustCompile(`^(go (build|run|test)|npm|ringmaster (bench|chaos|sim|dev --watch))\b`)

// A class is the test that runs a session. The tests of all but the quick ones are slow.
type class int

const (
	quick class = iota
	long
	// The pages for operators start and stop whole clusters.
	forOperators
)

func classOf(commands []command) class {
	switch page := commands[0].page; {
	case strings.HasPrefix(page, "docs/operating/"):
		return forOperators
	case strings.HasPrefix(page, "examples/"):
		return long // most start a cluster, and the examples have quick tests of their own
	case slices.ContainsFunc(commands, func(c command) bool { return c.runs() && expensive.MatchString(c.text) }):
		return long
	}
	return quick
}

func TestConsoleBlocks(t *testing.T) { runPages(t, quick) }

func TestConsoleBlocksThatTakeLong(t *testing.T) {
	testkit.Slow(t)
	runPages(t, long)
}

func TestConsoleBlocksForOperators(t *testing.T) {
	testkit.Slow(t)
	runPages(t, forOperators)
}

// runPages runs the sessions of one class.
func runPages(t *testing.T, selected class) {
	if testing.Short() {
		t.Skip("starts clusters")
	}
	if runtime.GOOS == "windows" {
		t.Skip("the sessions need bash with process groups")
	}
	bin := buildRingmaster(t)
	texts := pages(t)
	if selected == long {
		// It takes longest, so it starts first.
		t.Run(tutorialFolder, func(t *testing.T) { runSession(t, bin, "", tutorialCommands(texts)) })
	}
	for _, page := range slices.Sorted(maps.Keys(texts)) {
		if path.Dir(page) == tutorialFolder {
			continue
		}
		for i, commands := range sessions(page, texts[page]) {
			// A README starts in its own directory, and all else in an empty one.
			dir := ""
			if i == 0 && !strings.HasPrefix(page, "docs/") {
				dir = filepath.Join(testkit.Root, path.Dir(page))
			}
			if classOf(commands) == selected {
				t.Run(page, func(t *testing.T) { runSession(t, bin, dir, commands) })
			}
		}
	}
}

// runSession runs commands in dir, or else in a new directory.
func runSession(t *testing.T, bin, dir string, commands []command) {
	t.Parallel() // it mostly waits for nodes
	for _, tool := range []string{"curl", "make"} {
		uses := func(c command) bool { return strings.HasPrefix(c.text, tool+" ") }
		if _, err := exec.LookPath(tool); err != nil && slices.ContainsFunc(commands, uses) {
			t.Skipf("the page needs %s", tool)
		}
	}
	if dir == "" {
		dir = t.TempDir()
	}
	page := commands[0].page
	within := sessionWithin
	if path.Dir(page) == tutorialFolder {
		within = tutorialWithin
	}
	s := newSession(t, dir, bin, within)
	for _, c := range commands {
		if c.page != page {
			s.stop()
			page = c.page
		}
		if c.runs() {
			s.run(c)
		}
	}
}

// Complete programs and tests in the documentation compile.
func TestGoBlocks(t *testing.T) { checkGoBlocks(t, pages(t), "list", "-export", "-test") }

// With an empty cache, vet first analyzes all dependencies.
func TestGoBlocksPassVet(t *testing.T) {
	testkit.Slow(t)
	checkGoBlocks(t, pages(t), "vet")
}

// checkGoBlocks runs the go command on each complete file of some pages.
func checkGoBlocks(t *testing.T, texts map[string]string, args ...string) {
	for page, text := range texts {
		for line, block := range goBlocks(text) {
			name := "block.go"
			if strings.Contains(block, "testing.T") {
				name = "block_test.go"
			}
			file := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.CommandContext(t.Context(), "go", append(args, file)...).CombinedOutput(); err != nil {
				t.Errorf("%s:%d: %v\n%s", page, line, err, out)
			}
		}
	}
}

func TestREADME(t *testing.T) {
	text := pages(t)["README.md"]
	commands := consoleCommands("README.md", text)
	if len(commands) == 0 || commands[0].line > 20 || commands[0].text != mainCommand {
		t.Errorf("the first command of README.md is not %q by line 20", mainCommand)
	}
	if !slices.ContainsFunc(commands, func(c command) bool { return c.text == testCommand }) {
		t.Errorf("README.md does not show %q", testCommand)
	}
	ci, err := os.ReadFile(testkit.Root + "/.ci/run")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(ci), testCommand+"\n") {
		t.Errorf(".ci/run does not run %q", testCommand)
	}
}

// A block with a file name is written to that file.
func TestFileBlocks(t *testing.T) {
	page := "```proto a.proto\n$ no command\n```\n```go\npackage x\n```\n```console\n$ b\n```\n"
	got := consoleCommands("x.md", page)
	want := "cat >a.proto <<'" + endOfFile + "'\n$ no command\n" + endOfFile
	if len(got) != 2 || got[0].text != want || got[0].output != nil || got[1].text != "b" {
		t.Errorf("commands: %+v", got)
	}
}

func TestPagesAreSplitIntoSessions(t *testing.T) {
	page := "```console\n$ a\n$ b\n```\n" + fromScratch + "\n```console\n$ c\n```\n" + fromScratch + "\nText.\n"
	got := sessions("x.md", page)
	if len(got) != 2 || len(got[0]) != 2 || len(got[1]) != 1 || got[1][0].text != "c" || got[1][0].line != 7 {
		t.Errorf("sessions: %+v", got)
	}
}
