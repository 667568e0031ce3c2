package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/pflag"
)

// Shells remove quotes and comments, and expand ~ and variables. Configuration files, unit files
// and Docker's files of variables don't, so such text reaches the flags.

// unquote removes the spaces and the pair of quotes around a value.
func unquote(text string) string {
	text = strings.TrimSpace(text)
	for _, pair := range [][2]string{{`"`, `"`}, {"'", "'"}, {"“", "”"}, {"‘", "’"}} {
		rest, opened := strings.CutPrefix(text, pair[0])
		if inner, closed := strings.CutSuffix(rest, pair[1]); opened && closed {
			return strings.TrimSpace(inner)
		}
	}
	return text
}

var (
	variable = regexp.MustCompile(`\$\{[^}]*\}|\$\(\w+\)|\B\$[A-Za-z_]\w*|%[A-Za-z_]\w+%|\{\{.*\}\}`)
	comment  = regexp.MustCompile(`\s#(\s|$)`)
)

// checkExpanded rejects text with a variable, or with the placeholder of a template.
func checkExpanded(text string) error {
	if found := variable.FindString(text); found != "" {
		return fmt.Errorf("%s was not expanded; write its value", found)
	}
	return nil
}

// checkLiteral rejects text that was not meant to be taken literally.
func checkLiteral(text string) error {
	switch {
	case variable.MatchString(text):
		return checkExpanded(text)
	case comment.MatchString(text):
		return errors.New("the value includes a comment; move it to its own line")
	case strings.ContainsFunc(text, unicode.IsControl):
		return errors.New(`the value has a line break or another control character; between double quotes, write \ as \\`)
	}
	return nil
}

func setName(v pflag.Value, text string) error {
	text = unquote(text)
	if err := checkLiteral(text); err != nil {
		return err
	}
	return v.Set(text)
}

// isPath reports whether a flag takes files or directories.
func isPath(f *pflag.Flag) bool {
	return annotated(f, pathKey) || strings.HasSuffix(f.Name, "-dir") || strings.HasSuffix(f.Name, "-file") || slices.Contains([]string{
		"config", "receipts", "report", "requests", "backup", "root", "proto-path", "ringmaster",
	}, f.Name)
}

func setPath(v pflag.Value, text string) error {
	path, err := expandPath(text)
	if err != nil {
		return err
	}
	return v.Set(path)
}

func setPaths(v pflag.Value, text string) error {
	list, ok := v.(pflag.SliceValue)
	if err := setList(v, text); err != nil || !ok {
		return err
	}
	paths := list.GetSlice()
	for i := range paths {
		var err error
		paths[i], err = expandPath(paths[i])
		if err != nil {
			return err
		}
	}
	return list.Replace(paths)
}

// expandPath replaces ~ by the home directory. A path that exists as written stays, because a
// node of an earlier release may have its data there.
func expandPath(text string) (string, error) {
	if _, err := os.Lstat(text); err == nil {
		if strings.HasPrefix(text, "~") {
			text = "." + string(filepath.Separator) + text
		}
		return text, nil
	}
	text = unquote(text)
	if err := checkLiteral(text); err != nil {
		return "", err
	}
	rest, home := strings.CutPrefix(text, "~")
	if !home {
		return text, nil
	}
	if rest != "" && !os.IsPathSeparator(rest[0]) {
		return "", errors.New("only ~/ is expanded; write the full path")
	}
	dir, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("cannot expand ~: %w; write the full path", err)
	}
	return filepath.Join(dir, rest), nil
}
