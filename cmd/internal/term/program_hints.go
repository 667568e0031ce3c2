package term

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// suggestion finds commands in texts, but not names of files or directories.
var suggestion = regexp.MustCompile(`(^|[^\w./-])` + DefaultProgram + `((?: [a-z]+)+)`)

// Hints rewrites the commands in texts so that they can be pasted into the same terminal:
// with the name of this program and the flags that reach the same nodes.
type Hints struct {
	// Name is the result of [Program.Name].
	Name string
	// Root is the root of the command tree. Other words after the program's name are not rewritten.
	Root *cobra.Command

	reach []reachFlag
}

// A reachFlag is one of the flags that reach the nodes.
type reachFlag struct{ name, value string }

// Rewrite rewrites the commands in a text. Rewriting its result changes nothing.
func (h *Hints) Rewrite(text string) string {
	if h.Name == DefaultProgram && len(h.reach) == 0 {
		return text
	}
	// Each start rewrites all help texts. Most suggest no command, and the regular expression is slow to find that out.
	if !strings.Contains(text, DefaultProgram+" ") {
		return text
	}
	var out strings.Builder
	done := 0
	for _, at := range suggestion.FindAllStringSubmatchIndex(text, -1) {
		command, words := h.Root, 0
		for word := range strings.FieldsSeq(text[at[4]:at[5]]) {
			next := slices.IndexFunc(command.Commands(), func(c *cobra.Command) bool { return c.Name() == word })
			if next < 0 {
				break
			}
			command = command.Commands()[next]
			words = words + 1 + len(word)
		}
		if command == h.Root {
			continue // "this version of ringmaster reads ..."
		}
		end := at[4] + words
		if strings.HasSuffix(text[:at[4]], h.Name) { // as in "myapp ringmaster sim"
			out.WriteString(text[done:end])
		} else {
			out.WriteString(text[done:at[3]] + h.Name + text[at[4]:end])
		}
		done = end
		rest := restOfCommand(text[end:])
		if reach := h.reachFor(command); !strings.Contains(rest, "--addr") && !strings.Contains(rest, reach) {
			out.WriteString(reach)
		}
	}
	return out.String() + text[done:]
}

// reachFor returns the flags that reach the nodes, without those that a command would reject.
func (h *Hints) reachFor(c *cobra.Command) (flags string) {
	if c.Flags().Lookup("addr") == nil {
		return ""
	}
	for _, f := range h.reach {
		if c.Flags().Lookup(f.name) != nil || c.Root().PersistentFlags().Lookup(f.name) != nil {
			flags += " --" + f.name + " " + Quote(f.value)
		}
	}
	return flags
}

// restOfCommand returns the arguments of a suggested command, given the text after its name.
func restOfCommand(rest string) string {
	rest, _, _ = strings.Cut(rest, "\n")
	rest, _, _ = strings.Cut(rest, DefaultProgram+" ")
	return rest
}

// NoteReach stores the flags by which this command line reaches its nodes. Environment
// variables apply to the next command anyway.
func (h *Hints) NoteReach(f *pflag.FlagSet) {
	if f.Lookup("addr") == nil {
		return
	}
	for _, name := range []string{"config", "addr", "certs-dir", "cluster-secret-file", "token-file"} {
		if flag := f.Lookup(name); flag != nil && flag.Changed {
			h.reach = append(h.reach, reachFlag{name, flag.Value.String()})
		}
	}
}

// NoteAddr stores the address of nodes that this command runs itself.
func (h *Hints) NoteAddr(addr string) { h.reach = []reachFlag{{"addr", addr}} }

// Outline maps the path of each command, such as "backup create", to whether it has the flag --addr.
type Outline map[string]bool

// OutlineOf describes the commands below root.
func OutlineOf(root *cobra.Command) Outline {
	o := Outline{}
	for _, c := range root.Commands() {
		o[c.Name()] = c.Flags().Lookup("addr") != nil
		for path, remote := range OutlineOf(c) {
			o[c.Name()+" "+path] = remote
		}
	}
	return o
}

// Root returns a tree for [Hints] that suggests the commands of another process.
func (o Outline) Root() *cobra.Command {
	all := map[string]*cobra.Command{"": {}}
	for _, path := range slices.Sorted(maps.Keys(o)) {
		space := strings.LastIndex(path, " ")
		all[path] = &cobra.Command{Use: path[space+1:]}
		if o[path] {
			all[path].Flags().String("addr", "", "")
		}
		all[path[:max(space, 0)]].AddCommand(all[path])
	}
	return all[""]
}
