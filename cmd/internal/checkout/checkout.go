// Package checkout finds the source of Ringmaster that a new project builds with.
package checkout

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/scaffold"
)

// Find finds the Ringmaster module for a new project: the given checkout, the one
// that this program was built from, or its released version.
func Find(checkout, version string) (scaffold.Library, error) {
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
	return scaffold.Library{}, errors.New("cannot find the Ringmaster checkout that this program was built from; set --ringmaster DIR")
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
const oldestGo = "1.26.0"
