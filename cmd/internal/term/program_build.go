package term

import (
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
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
