package cmd

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/program"
)

// ownName is the program name in texts of this package and of nodes. pasteable replaces it
// with the name of the running program.
const ownName = program.Default

// suggestion finds commands in texts, but not names of files or directories.
var suggestion = regexp.MustCompile(`(^|[^\w./-])` + ownName + `((?: [a-z]+)+)`)

// pasteable rewrites the commands in a text so that they can be pasted into the same
// terminal: with the name of this program and the flags that reach the same nodes.
func (a *app) pasteable(text string) string {
	name := a.program.Name()
	if a.top == nil || name == ownName && a.reach == "" {
		return text
	}
	var out strings.Builder
	done := 0
	for _, at := range suggestion.FindAllStringSubmatchIndex(text, -1) {
		command, words := a.top, 0
		for word := range strings.FieldsSeq(text[at[4]:at[5]]) {
			next := slices.IndexFunc(command.Commands(), func(c *cobra.Command) bool { return c.Name() == word })
			if next < 0 {
				break
			}
			command, words = command.Commands()[next], words+1+len(word)
		}
		if command == a.top {
			continue // "this version of ringmaster reads ..."
		}
		end := at[4] + words
		if strings.HasSuffix(text[:at[4]], name) { // as in "myapp ringmaster sim"
			out.WriteString(text[done:end])
		} else {
			out.WriteString(text[done:at[3]] + name + text[at[4]:end])
		}
		if done = end; command.Flags().Lookup("addr") != nil && !namesNodes(text[end:]) && !strings.HasPrefix(text[end:], a.reach) {
			out.WriteString(a.reach)
		}
	}
	return out.String() + text[done:]
}

// namesNodes reports whether a suggested command has its own --addr. rest is the text after
// its name.
func namesNodes(rest string) bool {
	rest, _, _ = strings.Cut(rest, "\n")
	rest, _, _ = strings.Cut(rest, ownName+" ")
	return strings.Contains(rest, "--addr")
}

// noteReach stores the flags by which this command line reaches its nodes. Environment
// variables apply to the next command anyway.
func (a *app) noteReach(f *pflag.FlagSet) {
	if f.Lookup("addr") == nil {
		return
	}
	for _, name := range []string{"config", "addr", "certs-dir"} {
		if flag := f.Lookup(name); flag != nil && flag.Changed {
			a.reach += " --" + name + " " + quoted(flag.Value.String())
		}
	}
}

// quoted quotes an argument for the shell if necessary.
func quoted(arg string) string { return program.Quote(arg) }
