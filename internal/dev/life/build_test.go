package life

import (
	"os"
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
	l.current = l.site.path("current") // a failure keeps it
	testkit.BuildAt(l.t, appFolder+"/program", l.current)
	if *only == "" {
		l.released = testkit.OpenRelease(l.t, l.newestRelease()).Build(l.t, appFolder+"/program", appFolder)
	}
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
