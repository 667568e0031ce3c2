package life

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/ringmaster/ringmaster/internal/dev/released"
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
	if *only == "" && !*secret && !*firewall {
		l.released = testkit.OpenRelease(l.t, released.Newest()).Build(l.t, appFolder+"/program", appFolder)
	}
}

// buildWithShortSessions makes the application's program with soakSessionTTL, for which nodes have no flag.
func (l *life) buildWithShortSessions() {
	limits, err := filepath.Abs(filepath.Join(testkit.Root, "actors/replica/internal/shared/limits.go"))
	l.must(err)
	source, err := os.ReadFile(limits)
	l.must(err)
	setting := regexp.MustCompile(`set\(&l\.SessionTTL, .*`)
	if !setting.Match(source) {
		l.t.Fatalf("%s does not set the default of SessionTTL", limits)
	}
	edited := l.site.path("limits.go")
	l.must(os.WriteFile(edited, setting.ReplaceAll(source, fmt.Appendf(nil, "set(&l.SessionTTL, %d)", soakSessionTTL)), 0o600))
	overlay := l.site.path("overlay.json")
	l.must(os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, limits, edited), 0o600))
	l.current = l.site.path("current")
	testkit.Execute(l.t, testkit.Root, "go", "build", "-overlay", overlay, "-o", l.current, "./"+appFolder+"/program")
}
