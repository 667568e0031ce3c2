package doctest

import (
	"flag"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var compileReleased = flag.Bool("released", false, "compile the documented programs of the newest release")

// compileAll compiles a module's packages and their tests, without linking them.
const compileAll = "go list -mod=mod -export -test ./..."

// A program that follows the user docs of the newest release keeps working. So that release's manual, examples and new projects
// compile against today's code. No other export is promised.
func TestProgramsOfTheNewestReleaseCompile(t *testing.T) {
	if !*compileReleased {
		t.Skip("it builds a release from the history of the repository: make released")
	}
	release := testkit.OpenRelease(t, released.Newest())
	today, err := filepath.Abs(testkit.Root)
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "ringmaster")
	if err := os.Rename(release.Build(t, "cmd/ringmaster"), program); err != nil {
		t.Fatal(err)
	}
	texts := readFiles(t, release.Dir(), "docs", func(name string) bool { return path.Ext(name) == ".md" })

	t.Run("complete files", func(t *testing.T) { checkGoBlocks(t, texts, "list", "-export", "-test") })
	projects := map[string][]command{tutorialFolder: tutorialCommands(texts)}
	for page, text := range texts {
		if path.Dir(page) != tutorialFolder {
			projects[page] = consoleCommands(page, text)
		}
	}
	for _, page := range slices.Sorted(maps.Keys(projects)) {
		if commands := projects[page]; slices.ContainsFunc(commands, command.createsProject) {
			t.Run(page, func(t *testing.T) { runSession(t, filepath.Dir(program), "", writeAndCompile(commands, today)) })
		}
	}
	t.Run("examples", func(t *testing.T) { compileExamples(t, program, release.Dir(), today) })
}

func (c command) createsProject() bool { return newProject.MatchString(c.text) }

var (
	newProject    = regexp.MustCompile(`^ringmaster new \w`) // 'new .' only adds a page
	writesProject = regexp.MustCompile(`^(ringmaster (new|generate)|cd|mkdir|rm|cat >)`)
)

// writeAndCompile returns the commands that write a page's project, for today's checkout, and one that compiles it.
func writeAndCompile(commands []command, today string) []command {
	var kept []command
	for _, c := range commands {
		if c.createsProject() {
			c.text += " --ringmaster '" + today + "'"
		}
		if c.edits != "" || writesProject.MatchString(c.text) {
			c.text = strings.TrimSuffix(c.text, " && go build")
			c.output = nil
			kept = append(kept, c)
		}
	}
	return append(kept, command{page: commands[0].page, text: compileAll})
}

// These examples of 0.7.0 use the engine or the project's own test helpers, which the docs don't promise.
var (
	excusedExamples = []string{"masterslave", "webdemo"}
	excusedTests    = []string{"chat", "chat/web", "counter", "cursors", "postgres", "register", "shop"}
)

// compileExamples copies the release's examples into a new project, where they can't import internal packages.
func compileExamples(t *testing.T, program, release, today string) {
	t.Parallel()
	const module = "example.com/copy"
	dir := t.TempDir()
	testkit.Execute(t, dir, program, "new", "copy", "--empty", "--module", module, "--ringmaster", today)
	dir = filepath.Join(dir, "copy")
	promised := func(name string) bool {
		folder := strings.TrimPrefix(path.Dir(name), "examples/")
		return !slices.Contains(excusedExamples, folder) && (!slices.Contains(excusedTests, folder) || !strings.HasSuffix(name, "_test.go"))
	}
	copied := []string{"examples", "internal/dev/testkit", "internal/dev/released"}
	moves := []string{testkit.Module + "/examples/webdemo", testkit.Module + "/examples/webdemo"} // today's stands in
	for _, folder := range copied {
		moves = append(moves, testkit.Module+"/"+folder, module+"/"+folder)
	}
	modules := []string{dir}
	for _, folder := range copied {
		for name, text := range readFiles(t, release, folder, promised) {
			file := filepath.Join(dir, name)
			switch {
			case path.Base(name) == "go.mod":
				modules = append(modules, filepath.Dir(file))
				text = strings.ReplaceAll(text, "=> ../..", "=> "+today)
			case !inNestedModule(release, name):
				text = strings.NewReplacer(moves...).Replace(text)
			}
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, dir := range modules {
		testkit.Execute(t, dir, "go", strings.Fields(compileAll)[1:]...)
	}
}

// inNestedModule reports whether a file belongs to an example with its own go.mod.
func inNestedModule(root, name string) bool {
	example := strings.SplitN(name, "/", 3)[:2]
	_, err := os.Stat(filepath.Join(root, path.Join(example...), "go.mod"))
	return err == nil
}

// readFiles returns the selected files in and below a folder of root, by their paths relative to root.
func readFiles(t *testing.T, root, folder string, selected func(name string) bool) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := fs.WalkDir(os.DirFS(root), folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !selected(name) {
			return err
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		texts[name] = string(text)
		return err
	})
	if err != nil || len(texts) == 0 {
		t.Fatalf("found %d files in %s: %v", len(texts), folder, err)
	}
	return texts
}
