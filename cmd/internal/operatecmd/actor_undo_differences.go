package operatecmd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// mistake is how a release's turn differs from the same turn of the fixed program. A repair undoes only otherData.
type mistake string

const (
	otherData    mistake = "stored other data"
	noData       mistake = "stored nothing"
	otherEffects mistake = "had other replies or effects"
)

const (
	// differencesShown limits the turns with one mistake in the default format.
	differencesShown = 10
	// differenceBytesMax limits the memory of the turns with one mistake.
	differenceBytesMax = 16 << 20
)

// differenceLine is a turn with a mistake, as JSON. Its changes lead from the release's result to that of the fixed program.
type differenceLine struct {
	Type    string          `json:"type"`
	Actor   string          `json:"actor"`
	Method  string          `json:"method"`
	Time    time.Time       `json:"time"`
	Request json.RawMessage `json:"request"`
	Detail  mistake         `json:"detail"`
	Changes []fieldLine     `json:"changes"`

	text string
}

// mistakeList has the turns with one mistake.
type mistakeList struct {
	// count includes the turns of erased actors, and those that did not fit, which omitted counts.
	count, omitted, bytes int
	lines                 []differenceLine
	// listed has the actors of the lines.
	listed map[string]bool
}

// mistakes has the turns that the fixed program would run differently.
type mistakes map[mistake]mistakeList

func (all mistakes) add(m mistake, t pointintime.Turn, program *samples.Program, s *messages.TurnSample, differences schema.Differences) {
	list := all[m]
	if list.count == 0 {
		list.listed = map[string]bool{}
	}
	list.count++
	if list.bytes >= differenceBytesMax {
		list.omitted++
	} else {
		line := differenceLine{
			Type: "difference", Actor: t.Part().Actor.String(), Method: t.GetMethod(), Time: t.Time.UTC(),
			Request: program.RequestJSON(s), Detail: m,
		}
		for _, d := range differences {
			line.Changes = append(line.Changes, fieldLine(d))
			list.bytes += len(d.Path) + len(d.Before) + len(d.After)
		}
		text := []string{term.Printable(fmt.Sprintf("%s %s of %s at %s %s; with this program:",
			line.Method, program.Request(s), line.Actor, clockText(t.Time), m))}
		for _, change := range differences.Lines(fieldsShownOfMany) {
			text = append(text, term.Printable(change))
		}
		line.text = strings.Join(text, "\n  ")
		list.bytes += len(line.Request) + len(line.text) + partBytes
		list.lines = append(list.lines, line)
		list.listed[line.Actor] = true
	}
	all[m] = list
}

// erase drops the data of an erased actor's turns.
func (all mistakes) erase(id actors.ActorID) {
	actor := id.String()
	for m, list := range all {
		if !list.listed[actor] {
			continue
		}
		delete(list.listed, actor)
		list.lines = slices.DeleteFunc(list.lines, func(line differenceLine) bool { return line.Actor == actor })
		all[m] = list
	}
}

func (all mistakes) print(env *cli.Env, format string) error {
	for _, m := range []mistake{otherData, noData, otherEffects} {
		list := all[m]
		shown := list.lines
		if format == "table" {
			shown = shown[:min(len(shown), differencesShown)]
		}
		for _, line := range shown {
			if err := env.PrintNext(format, line, func(p *term.Page) { p.Data(line.text) }, func() []string { return nil }); err != nil {
				return err
			}
		}
		if n := len(list.lines) - len(shown); n > 0 {
			env.Say("%s %s; -o wide lists them", english.Count(n, "more turn"), m)
		}
		if list.omitted > 0 {
			fmt.Fprintf(env.Err, "warning: %s %s; to list them, shorten the period\n", english.Count(list.omitted, "more turn"), m)
		}
	}
	return nil
}
