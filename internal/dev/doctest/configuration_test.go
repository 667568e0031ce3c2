package doctest

import (
	"slices"
	"strings"
	"testing"
)

const configurationHead = `# Configuration

Each setting has a flag, an environment variable and a key in the configuration file, in this order of priority. The key is the
flag's name without the leading dashes: {{--data-dir d1}} is {{data-dir: d1}}. [Configure a node](../operating/deploy.md#configure-a-node) explains
files and the forms of values. Programs that start a node with {{cluster.Start}} set the fields of {{cluster.Config}} instead, which
has [further limits](limits.md).
`

const configurationTail = `
## Reloading

On SIGHUP, a node reads its configuration file again and applies {{log-level}}. It logs the names of other changed settings, which
need a restart. It also reloads the contents of {{certs-dir}}, {{public-cert}}, {{public-key}}, {{access-file}} and {{gossip-key-file}};
the last one only if {{gossip-key}} is not set.

## Other commands

The flags of all other [commands](commands.md) have a key and a variable of the same form, unless they are marked "command line
only". A command ignores the keys that it has no flag for.

## Variables without a flag

| variable | meaning |
|---|---|
| {{RINGMASTER_TOKEN}} | access token of a command that calls nodes; {{--token-file}} takes precedence |
| {{NO_COLOR}} | turns colors off if {{--color}} is {{auto}} |
| {{GOGC}} | Go's own setting; without it, the program collects garbage less often while its heap is small and few streams are open |
| {{GODEBUG}} | Go's own setting; {{disablethp=1}} keeps a node's heap and code off Linux's transparent huge pages |
| {{OTEL_*}} | OpenTelemetry's settings for [traces](../operating/observe.md) |
`

func TestReferenceConfiguration(t *testing.T) {
	root := readHelp(t, "")
	node := readHelp(t, "node")
	settings := ""
	for _, g := range node.flagGroups {
		settings += "\n### " + g.title + "\n\n" + settingTable(g.flags)
	}
	checkGenerated(t, "docs/reference/configuration.md", backquoted(configurationHead)+
		"\n## Node\n\nThe settings of [`ringmaster node`](commands/run.md#node). Those without a default are empty, 0 or off.\n"+
		settings+
		"\n## Clients\n\nThe settings of most commands that call nodes.\n\n"+settingTable(commonFlags(root))+
		"\n## All commands\n\n`--config` has no key, because it names the file.\n\n"+settingTable(root.flags)+
		backquoted(configurationTail))

	// The program's own list of keys is a second source, which must agree.
	for line := range strings.Lines(ringmaster(t, "config", "example")) {
		key, _, _ := strings.Cut(strings.TrimPrefix(line, "#"), ":")
		hasKey := func(f flagHelp) bool { return f.name == key }
		if key != "\n" && key[0] != ' ' && !slices.ContainsFunc(slices.Concat(node.flags, root.flags), hasKey) {
			t.Errorf("the reference lacks the key %q of 'ringmaster config example'", key)
		}
	}
}

func settingTable(flags []flagHelp) string {
	var rows [][]string
	for _, f := range flags {
		rows = append(rows, []string{code("--" + f.name), code(f.variable), f.valueType(), f.value, f.meaning})
	}
	return table([]string{"flag", "variable", "type", "default", "meaning"}, rows)
}
