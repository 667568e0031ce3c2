package machine

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
)

// pseudoVersion matches the versions that Go gives to commits without a tag.
var pseudoVersion = regexp.MustCompile(`[.-]\d{14}-([0-9a-f]{12})(\+dirty)?$`)

// SourceCommit returns the commit of a module in a program, or its tag; empty if unknown.
// Builds in a git clone record the commit of the main module. The versions of modules that
// go install or go get downloaded name theirs.
func SourceCommit(info *debug.BuildInfo, module string) string {
	m := &info.Main
	if m.Path != module {
		at := slices.IndexFunc(info.Deps, func(d *debug.Module) bool { return d.Path == module })
		if at < 0 {
			return ""
		}
		m = info.Deps[at]
	} else {
		hash, changes := "", ""
		for _, s := range info.Settings {
			switch {
			case s.Key == "vcs.revision":
				hash = ShortHash(s.Value)
			case s.Key == "vcs.modified" && s.Value == "true":
				changes = "+changes"
			}
		}
		if hash != "" {
			return hash + changes
		}
	}
	if m.Replace != nil {
		m = m.Replace
	}
	if parts := pseudoVersion.FindStringSubmatch(m.Version); parts != nil {
		return parts[1] + strings.Replace(parts[2], "dirty", "changes", 1)
	}
	return strings.TrimPrefix(m.Version, "(devel)")
}

// ShortHash shortens the hash of a commit to the length that Go uses in versions.
func ShortHash(hash string) string { return hash[:min(len(hash), 12)] }

// ReleaseBytesMax limits the name of a release.
const ReleaseBytesMax = 64

// Release returns the name of this program's release, from its build information.
var Release = sync.OnceValue(func() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return releaseOf(info, Checksum)
})

// releaseOf returns a program's tag or commit. A suffix tells builds apart if that does not determine the code.
// The executable's checksum is the last resort, because it differs between platforms.
func releaseOf(info *debug.BuildInfo, checksum func() string) string {
	commit, changed := strings.CutSuffix(SourceCommit(info, info.Main.Path), "+changes")
	tag := info.Main.Version
	suffix := ""
	if changed || slices.ContainsFunc(info.Deps, isLocal) {
		suffix = "+" + checksum()
	} else if settings := codeSettings(info); settings != "" {
		suffix = fmt.Sprintf("+%08x", crc32.ChecksumIEEE([]byte(info.Path+settings)))
	}
	switch {
	case commit == "" || len(commit+suffix) > ReleaseBytesMax:
		return "build-" + checksum()
	case !changed && strings.HasPrefix(tag, "v") && !pseudoVersion.MatchString(tag) && len(tag+suffix) <= ReleaseBytesMax:
		return tag + suffix
	}
	return commit + suffix
}

// codeSettings returns a build's tags and its variables from the linker, which change the code. They are the same on all platforms.
func codeSettings(info *debug.BuildInfo) (text string) {
	for _, s := range info.Settings {
		if s.Key == "-tags" || (s.Key == "-ldflags" && strings.Contains(s.Value, "-X")) {
			text += "\n" + s.Key + "=" + s.Value
		}
	}
	return text
}

// isLocal reports whether a module comes from a directory, whose content no commit or version determines.
func isLocal(m *debug.Module) bool {
	version := cmp.Or(m.Replace, m).Version
	return version == "" || version == "(devel)"
}

// Platform is this program's operating system and architecture.
const Platform = runtime.GOOS + "/" + runtime.GOARCH

// Checksum identifies this program's executable.
var Checksum = sync.OnceValue(executableChecksum)

func executableChecksum() string {
	const running = "/proc/self/exe" // the executable's path may have the next build already
	name, _ := os.Executable()       // Open reports an empty name
	if _, err := os.Stat(running); err == nil && runtime.GOOS == "linux" {
		name = running
	}
	file, err := os.Open(name)
	if err != nil {
		return "unknown"
	}
	defer file.Close()
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, file); err != nil {
		return "unknown"
	}
	return hex.EncodeToString(sum.Sum(nil))
}
