package life

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const appFolder = "internal/dev/life/app"

// build makes the application's programs, unless -life.programs names them.
func (l *life) build() {
	if *programs != "" {
		l.current, l.released, _ = strings.Cut(*programs, ",")
		return
	}
	l.current = l.site.path("current")
	l.execute(testkit.Root, "go", "build", "-o", l.current, "./"+appFolder+"/program")
	if *only != "" {
		return
	}
	l.released = l.site.path("released")
	source := l.t.TempDir()
	packed := filepath.Join(l.t.TempDir(), "source.tar")
	l.execute(testkit.Root, "git", "archive", "-o", packed, l.newestRelease())
	l.execute(source, "tar", "-xf", packed)
	l.must(os.RemoveAll(filepath.Join(source, appFolder)))
	l.must(os.CopyFS(filepath.Join(source, appFolder), os.DirFS("app")))
	// The build cache never has the packages of this directory, and they compile faster without optimizations.
	l.execute(source, "go", "build", "-gcflags=./...=-N -l -dwarf=false", "-o", l.released, "./"+appFolder+"/program")
}

// newestRelease returns the last commit of RELEASES in the Makefile.
func (l *life) newestRelease() string {
	makefile, err := os.ReadFile(filepath.Join(testkit.Root, "Makefile"))
	l.must(err)
	match := regexp.MustCompile(`(?m)^RELEASES +:=.* (\w+)$`).FindSubmatch(makefile)
	if match == nil {
		l.t.Fatal("the Makefile has no RELEASES")
	}
	return string(match[1])
}

func (l *life) execute(dir, program string, args ...string) {
	c := exec.CommandContext(l.ctx, program, args...)
	c.Dir = dir
	if text, err := c.CombinedOutput(); err != nil {
		l.t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, text)
	}
}
