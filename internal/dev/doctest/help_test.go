package doctest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd"
)

// The references of commands and flags are generated from the program's help. They show what
// users see, and don't depend on how package cmd is organized.

// ringmaster runs a command that must succeed, and returns its output.
func ringmaster(t *testing.T, args ...string) string {
	t.Helper()
	var out, errs strings.Builder
	if exit := cmd.Run(t.Context(), args, cmd.Streams{In: strings.NewReader(""), Out: &out, Err: &errs}); exit != cmd.ExitOK {
		t.Fatalf("ringmaster %s: exit code %d\n%s", strings.Join(args, " "), exit, &errs)
	}
	return out.String()
}

// A help is the parsed help text of one command.
type help struct {
	// name is the command without the program's name, such as "node drain".
	name string
	// summary and group are from the list of commands in the parent's help.
	summary, group string

	about, usage, examples, exitCodes string
	flags                             []flagHelp
	flagGroups                        []flagGroup
	children                          []*help
}

// A flagHelp describes one flag. variable is empty if the flag works on the command line only.
type flagHelp struct{ name, short, kind, value, variable, meaning string }

// A flagGroup has the flags under one heading.
type flagGroup struct {
	title string
	flags []flagHelp
}

var (
	// helpSection matches a heading such as "Flags:" with the indented lines below it.
	helpSection = regexp.MustCompile(`(?m)^([A-Z][a-z ]+):\n((?:\n* .*\n)+)`)
	// flagStart matches the names and the type of a flag.
	flagStart = regexp.MustCompile(`(?m)^  (?:-(\w), |    )--([\w-]+)(?: (\S+))?`)
	// flagEnd splits what follows into the meaning, the environment variable and the default.
	flagEnd = regexp.MustCompile(`^(.*?)(?: \[(RINGMASTER_\w+)\])?(?: \(default "?(.*?)"?\))?$`)
)

// machineDefaults describes the defaults that differ between machines, by command and flag.
var machineDefaults = map[string]string{"sim --jobs": "number of processors"}

// helps has the results of readHelp by command. The tests that share them are serial.
var helps = map[string]*help{}

// readHelp returns the help of a command and of all commands below it.
func readHelp(t *testing.T, name string) *help {
	t.Helper()
	if h := helps[name]; h != nil {
		return h
	}
	args := append(strings.Fields(name), "--help")
	if name == "" {
		args = []string{"help", "--all"}
	}
	about, rest, found := strings.Cut(ringmaster(t, args...), "\n\nUsage:\n")
	if !found {
		t.Fatalf("the help of %q has no usage", name)
	}
	h := &help{name: name, about: about}
	for _, section := range helpSection.FindAllStringSubmatch("Usage:\n"+rest, -1) {
		switch title, body := section[1], section[2]; {
		case title == "Usage":
			h.usage = body
		case title == "Examples":
			h.examples = body
		case title == "Exit codes":
			h.exitCodes = body
		case title == "Global flags": // the flags of the root
		case flagStart.MatchString(body):
			if flags := parseFlags(name, body); len(flags) > 0 {
				h.flags = append(h.flags, flags...)
				h.flagGroups = append(h.flagGroups, flagGroup{title, flags})
			}
		default:
			for line := range strings.Lines(body) {
				word, summary, _ := strings.Cut(strings.TrimSpace(line), " ")
				child := readHelp(t, strings.TrimSpace(name+" "+word))
				child.group = title
				child.summary = strings.TrimSpace(summary)
				h.children = append(h.children, child)
			}
		}
	}
	helps[name] = h
	return h
}

func parseFlags(command, text string) []flagHelp {
	var flags []flagHelp
	descriptions := flagStart.Split(text, -1)[1:]
	for i, start := range flagStart.FindAllStringSubmatch(text, -1) {
		end := flagEnd.FindStringSubmatch(strings.Join(strings.Fields(descriptions[i]), " "))
		f := flagHelp{short: start[1], name: start[2], kind: start[3], meaning: inMarkdown(end[1]), variable: end[2], value: code(end[3])}
		// Defaults that are computed later are part of the meaning.
		if meaning, value, found := strings.Cut(f.meaning, "; default: "); found && f.value == "" && !strings.Contains(value, ";") {
			f.meaning, f.value = meaning, value
		}
		if value, found := machineDefaults[command+" --"+f.name]; found {
			f.value = value
		}
		if f.name != "help" {
			flags = append(flags, f)
		}
	}
	return flags
}

// all returns h and the commands below it, parents first.
func (h *help) all() []*help {
	list := []*help{h}
	for _, child := range h.children {
		list = append(list, child.all()...)
	}
	return list
}

func TestFlagsAreParsed(t *testing.T) {
	got := parseFlags("x", `      --expect int      nodes required (see
                        --join); default: 1 [RINGMASTER_EXPECT]
  -h, --help            help for x
  -o, --output string   format [RINGMASTER_OUTPUT]
                        (default "table")
      --partial         on the command line only
`)
	want := []flagHelp{
		{name: "expect", kind: "int", value: "1", variable: "RINGMASTER_EXPECT", meaning: "nodes required (see --join)"},
		{name: "output", short: "o", kind: "string", value: "`table`", variable: "RINGMASTER_OUTPUT", meaning: "format"},
		{name: "partial", meaning: "on the command line only"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
