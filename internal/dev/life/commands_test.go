package life

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// readOnly are the commands that change nothing in a cluster, or only list their subcommands.
var readOnly = []string{
	"access", "access list", "actor", "actor history", "actor inspect", "actors", "audit",
	"backup", "backup inspect", "backup list", "backup schedule", "backup schedule show", "backup verify",
	"certs", "certs show", "completion", "completion bash", "completion fish", "completion powershell", "completion zsh",
	"config", "config check", "config example", "config show", "dashboard", "debug", "debug bundle", "doctor",
	"erasures", "events", "explain", "export", "failing", "help", "indexes", "join-token list", "keyring", "keyring list",
	"kinds", "kinds describe", "kinds types", "members", "partitions", "probe", "rebalance", "rebalance plan", "rebalance status",
	"recover", "recover plan", "rehearse", "releases", "ring", "status", "subscription", "subscription list", "subscription listen",
	"subscription show", "tasks", "topics", "tree", "upgrade", "upgrade status", "version", "watch", "workflow", "workflow follow",
	"workflow list", "workflow replay", "workflow save", "workflow status", "workflow steps", "workflow versions", "workflow wait",
}

// exempt are the commands that change something, but are in no action.
var exempt = map[string]string{
	"access init": "'certs init' creates the access file of this cluster",
	"bench":       "it only calls the kinds of the stock program, as the workload calls ours",
	"certs init":  "it runs once, before the cluster exists",
	"chaos":       "it injects the faults that are actions here",
	"dev":         "it runs a cluster of its own",
	"dev advance": "only a cluster of 'dev' accepts it",
	"generate":    "it writes source code",
	"lab":         "it runs a simulation",
	"new":         "it writes source code",
	"sim":         "it runs a simulation",
}

// allCommands reads the reference, which a test generates from the program.
func allCommands(t *testing.T) (commands []string) {
	page, err := os.ReadFile(filepath.Join(testkit.Root, "docs", "reference", "commands.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile("(?m)^\\| \\[`([a-z -]+)`\\]").FindAllSubmatch(page, -1) {
		commands = append(commands, string(match[1]))
	}
	return commands
}

func TestEveryCommandHasItsPlace(t *testing.T) {
	places := map[string]string{}
	place := func(command, where string) {
		if other, found := places[command]; found && other != where {
			t.Errorf("'%s' is %s and %s", command, other, where)
		}
		places[command] = where
	}
	for _, a := range slices.Concat(upgradeActions, actions) {
		for _, command := range a.commands {
			place(command, "in an action")
		}
	}
	for _, command := range readOnly {
		place(command, "read-only")
	}
	for command := range exempt {
		place(command, "exempt")
	}
	for _, command := range allCommands(t) {
		if places[command] == "" {
			t.Errorf("run '%s' in an action, or list it as read-only or exempt", command)
		}
		delete(places, command)
	}
	for command, where := range places {
		t.Errorf("'%s' is %s, but the program has no such command", command, where)
	}
}
