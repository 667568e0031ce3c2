package project

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// FindCheckout finds the Ringmaster module for a new project: the given checkout, the checkout that this
// program was built from, its released version, the checkout around the working directory, or else the
// version that is closest to this program's. commit is this program's commit, and may be empty.
func FindCheckout(checkout, version, commit string) (scaffold.Library, error) {
	if checkout != "" {
		dir, err := filepath.Abs(checkout)
		return scaffold.Library{Version: "v" + version, Dir: dir}, err
	}
	for _, dir := range []string{sourceDir(), programDir()} {
		if dir != "" {
			return scaffold.Library{Version: "v" + version, Dir: dir}, nil
		}
	}
	if v := linkedVersion(); v != "" {
		return scaffold.Library{Version: v, GoVersion: languageVersion(runtime.Version())}, nil
	}
	if here, err := filepath.Abs("project"); err == nil {
		if dir := checkoutAbove(here); dir != "" {
			return scaffold.Library{Version: "v" + version, Dir: dir}, nil
		}
	}
	return scaffold.Library{Version: versionQuery(version, commit), GoVersion: languageVersion(runtime.Version())}, nil
}

var commitHash = regexp.MustCompile(`^[0-9a-f]{7,40}\b`)

// versionQuery returns what 'go mod tidy' resolves to the version of this program, or else to the newest.
func versionQuery(version, commit string) string {
	if !strings.HasSuffix(version, "-dev") {
		return "v" + version
	}
	return cmp.Or(commitHash.FindString(commit), "latest")
}

// sourceDir is the checkout that this program was built from, or "". It ignores the module
// cache, whose paths contain @, and the relative paths of -trimpath.
func sourceDir() string {
	_, file, _, ok := runtime.Caller(0)
	dir := filepath.Join(filepath.Dir(filepath.FromSlash(file)), "..", "..", "..")
	if !ok || !filepath.IsAbs(dir) || strings.Contains(dir, "@") || !scaffold.IsCheckout(dir) {
		return ""
	}
	return dir
}

// programDir is the checkout that contains this executable, such as bin/ringmaster, or "".
// Programs built with -trimpath have no source path.
func programDir() string {
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	return checkoutAbove(program)
}

// checkoutAbove is the innermost checkout that contains a path, or "".
func checkoutAbove(path string) string {
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if scaffold.IsCheckout(dir) {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}

// linkedVersion is the released version of Ringmaster in this program, or "".
func linkedVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path != scaffold.Ringmaster {
			continue
		}
		if m.Replace != nil {
			m = m.Replace
		}
		if m.Path == scaffold.Ringmaster && strings.HasPrefix(m.Version, "v") && !strings.Contains(m.Version, "+dirty") {
			return m.Version
		}
	}
	return ""
}

// languageVersion converts a Go release to the version for a go.mod.
func languageVersion(release string) string {
	m := goRelease.FindStringSubmatch(release)
	if m == nil {
		return oldestGo
	}
	return m[1] + ".0"
}

var goRelease = regexp.MustCompile(`\bgo(\d+\.\d+)`)

// oldestGo is the Go version that this module requires.
const oldestGo = "1.27.0"
