package inspectcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

type watched struct {
	// Position is the --from value that continues after this event.
	Position string `json:"position"`
	apitypes.EventView
	// Gap is set if this entry reports that older events have been deleted.
	Gap bool `json:"gap,omitempty"`
}

// watcher prints a stream of events.
type watcher struct {
	env *cli.Env
	out cli.Output
	// read decodes an event for printing.
	read func(position, data string) (*line, error)
	// limit ends the stream after so many events; 0: never.
	limit, seen int
}

// line is a printable event.
type line struct {
	value any
	text  func(*term.Page)
	name  string
}

// actorLine decodes an event of an actor.
func actorLine(position, data string) (*line, error) {
	e := &watched{Position: position}
	if err := json.Unmarshal([]byte(data), &e.EventView); err != nil {
		return nil, err
	}
	return &line{e, e.text, e.Kind + "/" + e.Key}, nil
}

// Watch returns the command 'watch'.
func Watch(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	w := &watcher{env: env, read: actorLine}
	stream := &nodeapi.Stream{Handle: w.print, Say: env.Say}
	c := &cobra.Command{
		Use:   "watch KIND[/KEY]",
		Short: "Stream the events that an actor or a kind emits",
		Long: `Prints events as they are committed, until interrupted. Events of one actor
arrive in order and exactly once. If the node goes down, the watch resumes at
the next address of --addr. -o jsonl includes each event's position, from
which a later watch can resume with --from.`,
		Example: "  ringmaster watch room/lobby\n  ringmaster watch room --from " +
			"start -o jsonl\n  ringmaster watch room/lobby --from POSITION",
		Args: cli.Between(1, 1, "KIND or KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := kindOrActor(args[0])
			if err != nil {
				return err
			}
			if err := w.out.Check(); err != nil {
				return err
			}
			if w.limit < 0 {
				return exit.Errorf(exit.Usage, "--limit %d must not be negative; 0 means no limit", w.limit)
			}
			stream.Client, err = r.NewClient()
			if err != nil {
				return err
			}
			defer stream.Client.Close()
			stream.Path = "/v1/actors/" + url.PathEscape(kind) + "/watch"
			if key != "" {
				stream.Path = nodeapi.ActorPath(kind, key) + "/watch"
			}
			return stream.Run(c.Context())
		},
		ValidArgsFunction: env.CompleteActor,
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "time limit for starting the watch")
	w.out.AddFlags(c)
	c.Flags().StringVar(&stream.From, "from", "now", "start position: start, now, or the position of an event")
	c.Flags().IntVar(&w.limit, "limit", 0, "stop after this many events; 0: no limit")
	return c
}

func (w *watcher) print(name, position, data string) error {
	read := w.read
	if name == apitypes.EventGap {
		read = gapLine
	}
	l, err := read(position, data)
	if err != nil {
		return fmt.Errorf("this version of ringmaster cannot read the event: %w", err)
	}
	if err := w.write(l); err != nil || name == apitypes.EventGap {
		return err
	}
	w.seen++
	if w.seen == w.limit {
		return nodeapi.ErrStop
	}
	return nil
}

// gapLine decodes the notice that older events have been deleted.
func gapLine(position, data string) (*line, error) {
	var gap apitypes.GapView
	if err := json.Unmarshal([]byte(data), &gap); err != nil {
		return nil, err
	}
	e := &watched{Position: position, Gap: true}
	e.Note = gap.Message
	return &line{e, e.text, ""}, nil
}

func (w *watcher) write(l *line) error {
	return w.env.PrintNext(w.out.Format, l.value, l.text, cli.Name(l.name))
}

func (e *watched) text(p *term.Page) {
	if e.Gap {
		p.Linef("%s", p.Paint(term.Yellow, "gap: "+e.Note))
		return
	}
	content := cmp.Or(string(e.Event), e.Payload)
	text := fmt.Sprintf("%s  %s/%s  %s  %s", e.Time.Local().Format("15:04:05.000"), e.Kind, e.Key, e.Type, content)
	if p.Wide {
		text += "  " + e.Position
	}
	p.Data(text)
}

// kindOrActor splits KIND or KIND/KEY.
func kindOrActor(text string) (kind, key string, err error) {
	kind, key, hasKey := strings.Cut(text, "/")
	if err := actors.ValidateKind(kind); err != nil {
		return "", "", exit.Errorf(exit.Usage, "%q is neither KIND nor KIND/KEY: %w", text, err)
	}
	if hasKey && key == "" {
		return "", "", exit.Errorf(exit.Usage, "%q: the key is missing; use KIND/KEY, or KIND for all actors of the kind", text)
	}
	return kind, key, nil
}
