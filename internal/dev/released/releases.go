// Package released lists the project's releases. Tests open the stored data of each, and compile the documented
// programs of the newest.
//
// The file releases.txt has one line for each release, oldest first: the version, a space, and the full hash of the
// commit. Scripts read that file with cut and tail, so it has no comments.
package released

import (
	_ "embed" // for the table
	"fmt"
	"strings"
)

//go:embed releases.txt
var table string

// Versions returns the versions of all releases, such as "0.1.0", oldest first.
func Versions() []string {
	var versions []string
	for line := range strings.Lines(table) {
		version, _, _ := strings.Cut(line, " ")
		versions = append(versions, version)
	}
	return versions
}

// Newest returns the version of the newest release.
func Newest() string {
	versions := Versions()
	return versions[len(versions)-1]
}

// Commit returns the hash of a release's commit.
func Commit(version string) (string, error) {
	for line := range strings.Lines(table) {
		if commit, found := strings.CutPrefix(line, version+" "); found {
			return strings.TrimSpace(commit), nil
		}
	}
	return "", fmt.Errorf("unknown release %q; the releases are %s", version, strings.Join(Versions(), ", "))
}

// Select returns the versions that the value of a flag names: "all", "newest", or versions separated by spaces.
func Select(value string) ([]string, error) {
	switch value {
	case "all":
		return Versions(), nil
	case "newest":
		return []string{Newest()}, nil
	}
	versions := strings.Fields(value)
	for _, version := range versions {
		if _, err := Commit(version); err != nil {
			return nil, err
		}
	}
	return versions, nil
}
