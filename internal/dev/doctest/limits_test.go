package doctest

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
)

const limitsHead = `# Limits

This page lists the limits and timeouts of behaviors and nodes. The Go client has its own, in the options of package {{client}}.

A limit with a flag can also be set by [a variable or a file](configuration.md). Where the flag is {{--memory}}, the node derives the limit
from its [memory budget](../operating/capacity.md#memory), and the table shows about what a budget of 2 GiB gives. The sections from
[Coordinator](#coordinator) on describe the engine's internals, which few users need to change. The [glossary](../glossary.md) and the
[architecture's glossary](../../ARCHITECTURE.md#glossary) explain their terms.

## Behavior

Constants of package {{actors}}. A limit that is the default of an option of {{actors.Define}} can be changed with that option; the
others are fixed.

`

const replicaIntro = `Fields of {{cluster.Config.ReplicaLimits}}. A replica stores a [group](../concepts/cluster.md#groups) of partitions, which share
one log and one master. The limits for the log, elections, snapshots and transfers therefore apply to the group, and those for sessions,
sends and events to each partition. {{Activations}}, {{Readers}}, {{Watches}} and {{KeptLogBytes}} are stated for one partition, but the
partitions of a group share them: a group of 16 has 16 times the value.

Replicas count time in ticks. The table shows how long the ticks take with the default {{TickInterval}} of the node. If you change
{{TickInterval}}, set {{Tick}} to the same value.`

// A limitSection shows the numeric fields of a struct, or a list of constants.
type limitSection struct {
	title, folder string
	// intro may show the value of a constant of the folder, as $name.
	intro string
	// typ names the struct; except lists its fields that are not limits or appear elsewhere.
	typ    string
	except []string

	constants []string
}

var limitSections = []limitSection{
	{
		title:  "Workflow",
		intro:  "Constants of package {{actors/workflow}}. [Workflows](../concepts/workflows.md#limits) says what happens beyond them.",
		folder: "actors/workflow",
		constants: []string{
			"StepsMax", "JournalBytesMax", "MessageBytesMax", "NameBytesMax", "ItemsMax", "DefaultConcurrency", "ConcurrencyMax",
			"SignalsMax", "ReportsMax", "ReportsBytesMax", "DefaultRetention",
		},
	},
	{
		title:  "Node",
		intro:  "Fields of {{cluster.Config}}. A cluster has at most $partitionsMax partitions with at most $replicasMax replicas each.",
		folder: "cluster", typ: "Config",
		except: []string{
			"Expect", "TraceSample", "DebugClockOffset", "DebugClockDrift", "Memory", "MemTableBytes", "CacheBytes", "MovesMax", "Loops",
		},
	},
	{
		title:  "Scheduled backups",
		intro:  "[Scheduled backups](../operating/backup.md#scheduled-backups) has the flags that change the defaults.",
		folder: "internal/backups", constants: []string{"DefaultKeep", "KeepMax", "DefaultTimeLimit", "RecipientsMax", "LocationBytesMax"},
	},
	{title: "Client port", intro: "Fields of {{cluster.Config.APILimits}}.", folder: "cluster/api", typ: "Limits"},
	{
		title: "Coordinator", intro: "Fields of {{cluster.Config.CoordinatorLimits}}. Each node has one coordinator for each partition.",
		folder: "actors/coordinator", typ: "Limits",
	},
	{
		title: "Replica", intro: replicaIntro,
		folder: "actors/replica/internal/shared", typ: "Limits",
	},
	{
		title: "Ring owner", intro: "These are fixed, except for the one with a flag. [Node](#node) has the ring owner's other settings.",
		folder: "actors/ringowner", typ: "Limits",
		except: []string{"MovesMax", "TransfersMax", "SplitBytes", "ReplaceAfter", "FinalizeAfter"},
	},
	{title: "Supervision", intro: "How the engine restarts its own actors. These are fixed.", folder: "actors/supervisor", typ: "Policy"},
	{
		title: "Workers", intro: "Workers run slow handlers outside the node's loop. [Node](#node) has their number; these are fixed.",
		folder: "cluster/internal/runner", constants: []string{"workersQueued", "slotTime"},
	},
	{
		title: "Links between nodes", intro: "Two nodes exchange messages over several connections, called lanes, so that large " +
			"messages don't delay urgent ones. These limits are fixed, except for the one with a flag.",
		folder: "cluster/transport", typ: "Config", except: []string{"Boot", "Level"},
	},
	{title: "Gossip", intro: "These are fixed.", folder: "cluster/gossip", typ: "Config", except: []string{"Boot"}},
	{
		title: "Storage", intro: "The first two are fields of {{cluster.Config}}. The others are fixed.",
		folder: "cluster/storage", typ: "Config",
		except: []string{"CheckInterval", "ValueFileBytes", "ValueGroupBytes"},
	},
}

// limitFlags names the flags that are not called like their fields.
var limitFlags = map[string]string{
	"KeptLogBytes": "keep-log", "SnapshotRate": "move-rate", "BodyBytes": "request-size-max", "Activations": "active-actors-max",
	"QueuedRequests": "queued-requests-max", "Workers": "workers-max", "Works": "tasks-max", "Links": "links-max",
	"Watches": "watches-max", "EventTTL": "event-retention", "EventsKept": "events-max", "SplitBytes": "split-size",
	"ActivationBytes": "memory", "UnwrittenBytes": "memory", "TaskBytes": "memory", "SessionBytes": "memory", "SendBytes": "memory",
	"WaitingTaskBytes": "memory",
	"LiveBytes":        "memory", "CallBytes": "memory", "WatchBytes": "memory", "LiveQueryHeap": "memory",
	"IdleConnectionBytes": "memory", "LiveQueryBytes": "memory", "FlushBytes": "memory", "BatchBytes": "memory",
	"QueueBytes": "memory", "MemTableBytes": "memory", "CacheBytes": "memory", "RequestBytes": "memory",
}

// The limits come from the comments of fields and constants, and their defaults from the code.
func TestReferenceLimits(t *testing.T) {
	d := readDeclarations(t)
	flags := readHelp(t, "node").flags
	var behavior []limit
	for _, c := range d.in("actors", token.CONST) {
		if ast.IsExported(c.name) && (strings.HasSuffix(c.name, "Max") || strings.HasSuffix(c.name, "Warn")) {
			behavior = append(behavior, constantLimit(d, c))
		}
	}
	slices.SortFunc(behavior, func(a, b limit) int { return strings.Compare(a.names[0], b.names[0]) })
	page := backquoted(limitsHead) + limitTable(t, behavior, nil)
	for _, s := range limitSections {
		intro := os.Expand(backquoted(s.intro), func(name string) string {
			return constantLimit(d, d.mustFind(t, s.folder, name, token.CONST)).values[0]
		})
		page += "\n## " + s.title + "\n\n" + intro + "\n\n" + limitTable(t, s.limits(t, d), flags)
	}
	checkGenerated(t, "docs/reference/limits.md", page)
}

// A limit is one row: the fields or constants that share a comment.
type limit struct {
	names, values []string
	comment       string
}

func (s limitSection) limits(t *testing.T, d declarations) []limit {
	t.Helper()
	var all []limit
	for _, name := range s.constants {
		all = append(all, constantLimit(d, d.mustFind(t, s.folder, name, token.CONST)))
	}
	if s.typ == "" {
		return all
	}
	typ := d.mustFind(t, s.folder, s.typ, token.TYPE)
	defaults := d.defaults(typ)
	for _, field := range typ.expr.(*ast.StructType).Fields.List {
		if !numeric.MatchString(types.ExprString(field.Type)) {
			continue
		}
		// A field without a comment is described by that of the field above it.
		if field.Doc != nil || len(all) == 0 {
			all = append(all, limit{comment: flowing(field.Doc)})
		}
		l := &all[len(all)-1]
		for _, id := range field.Names {
			if !id.IsExported() || slices.Contains(s.except, id.Name) {
				continue
			}
			if defaults[id.Name] == nil || !strings.Contains(l.comment, id.Name) {
				t.Fatalf("%s: %s.%s needs a default and a comment, or an exception in limitSections", s.folder, s.typ, id.Name)
			}
			duration := lastName(field.Type) == "Duration" || strings.Contains(l.comment, "nanoseconds")
			l.names = append(l.names, id.Name)
			l.values = append(l.values, formatLimit(id.Name, defaults[id.Name], duration))
		}
	}
	return slices.DeleteFunc(all, func(l limit) bool { return len(l.names) == 0 })
}

var numeric = regexp.MustCompile(`^(u?int\d*|float64|time\.Duration)$`)

func constantLimit(d declarations, c declaration) limit {
	duration := strings.Contains(types.ExprString(c.expr), "time.")
	return limit{[]string{c.name}, []string{formatLimit(c.name, d.evaluate(c.file, c.expr), duration)}, flowing(c.doc)}
}

func limitTable(t *testing.T, limits []limit, nodeFlags []flagHelp) string {
	t.Helper()
	var rows [][]string
	for _, l := range limits {
		if stated := l.statedDefault(); stated != "" && !strings.HasPrefix(l.values[0]+" ", stated+" ") {
			t.Errorf("the comment of %s gives the default as %s, but the code sets %s", l.names[0], stated, l.values[0])
		}
		flag := cmp.Or(limitFlags[l.names[0]], strings.ReplaceAll(snake(l.names[0]), "_", "-"))
		if slices.ContainsFunc(nodeFlags, func(f flagHelp) bool { return f.name == flag }) {
			flag = code("--" + flag)
		} else {
			flag = ""
			if limitFlags[l.names[0]] != "" {
				t.Errorf("limitFlags: a node has no flag for %s", l.names[0])
			}
		}
		rows = append(rows, []string{codeList(l.names), strings.Join(l.values, " and "), flag, l.meaning()})
	}
	return table([]string{"name", "default", "flag", "meaning and reason"}, rows)
}

// quantity is a number with an optional unit, as comments write defaults.
const quantity = `(\d[\d,]*(?:\.\d+)?\b)(?: (ms|s|min|minutes|h|hours|KiB|MiB|GiB)\b)?`

var (
	statedDefault = regexp.MustCompile(`Defaults?:? ` + quantity)
	// bareDefault matches a sentence that only repeats the column of defaults.
	bareDefault = regexp.MustCompile(` Defaults?:? ` + quantity + `(?: and ` + quantity + `)?\.( |$)`)
	longUnits   = strings.NewReplacer("minutes", "min", "hours", "h")
)

// statedDefault returns the default that the comment names, formatted like the code's, or "".
func (l limit) statedDefault() string {
	m := statedDefault.FindStringSubmatch(l.comment)
	if m == nil {
		return ""
	}
	return strings.TrimSpace(grouped(strings.ReplaceAll(m[1], ",", "")) + " " + longUnits.Replace(m[2]))
}

// meaning returns the comment without the leading name, where it still reads well.
func (l limit) meaning() string {
	text := strings.TrimSpace(bareDefault.ReplaceAllString(l.comment, " "))
	if rest, found := strings.CutPrefix(text, l.names[0]+" "); found {
		verb, object, _ := strings.Cut(rest, " ")
		switch {
		case verb == "is":
			text = object
		case strings.HasSuffix(verb, "s"):
			text = rest
		}
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// formatLimit formats a value in the unit that its type or name implies.
func formatLimit(name string, v constant.Value, duration bool) string {
	n, whole := constant.Int64Val(constant.ToInt(v))
	switch {
	case !whole:
		return v.String()
	case duration:
		return formatDuration(time.Duration(n))
	case strings.HasSuffix(name, "Ticks"):
		return grouped(strconv.FormatInt(n, 10)) + " ticks (" + formatDuration(time.Duration(n)*cluster.DefaultTickInterval) + ")"
	case strings.Contains(name, "Bytes") || (n > 0 && n%(1<<20) == 0):
		return formatSize(n)
	}
	return grouped(strconv.FormatInt(n, 10))
}

func formatDuration(d time.Duration) string {
	switch {
	case d >= time.Hour && d%time.Hour == 0:
		return fmt.Sprintf("%d h", d/time.Hour)
	case d >= time.Minute && d%time.Minute == 0:
		return fmt.Sprintf("%d min", d/time.Minute)
	case d >= time.Second:
		return fmt.Sprintf("%g s", d.Seconds())
	}
	return fmt.Sprintf("%g ms", float64(d)/float64(time.Millisecond))
}

func formatSize(n int64) string {
	unit := "bytes"
	for _, larger := range []string{"KiB", "MiB", "GiB"} {
		if n > 0 && n%1024 == 0 {
			n, unit = n/1024, larger
		}
	}
	return fmt.Sprintf("%d %s", n, unit)
}

// grouped separates the thousands of a whole number.
func grouped(n string) string {
	for i := len(n) - 3; i > 0 && !strings.Contains(n, "."); i -= 3 {
		n = n[:i] + "," + n[i:]
	}
	return n
}

// flowing joins a comment into one paragraph, and turns its links into code.
func flowing(doc *ast.CommentGroup) string {
	text := strings.Join(strings.Fields(doc.Text()), " ")
	return strings.NewReplacer("[", "`", "]", "`").Replace(text)
}
