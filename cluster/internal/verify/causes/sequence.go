package causes

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"
)

// This file shows the events that led to a failure, as text and as a sequence diagram.

// Event is a call, a turn, an attempt of a task, a fault or a violation.
type Event struct {
	At time.Duration
	// Actor is empty for events of the cluster.
	Actor   string
	Text    string
	Details []string
	// Origin is the turn whose send, timer or task caused this one; it may be nil.
	Origin *Event
	// Call marks a client's request, Attempt one of a task, Violation the failure.
	Call, Attempt, Violation bool
	Rank                     Rank
}

// detailsMax limits the lines below an event.
const detailsMax = 24

func (e *Event) lines() []string {
	lines := []string{fmt.Sprintf("%9.3f s  %s", e.At.Seconds(), e.Text)}
	for i, d := range e.Details {
		if left := len(e.Details) - i; i == detailsMax-1 && left > 1 {
			lines = append(lines, fmt.Sprintf("%15sand %d more", "", left))
			break
		}
		lines = append(lines, fmt.Sprintf("%15s%s", "", d))
	}
	for i, l := range lines {
		if len(l) > lineMax {
			l = strings.ToValidUTF8(l[:lineMax/2]+" ... "+l[len(l)-lineMax/2:], "")
		}
		lines[i] = Printable(l)
	}
	return lines
}

// Text returns the lines of all events.
func Text(events []*Event) []string {
	var lines []string
	for _, e := range events {
		lines = append(lines, e.lines()...)
	}
	return lines
}

//go:embed sequence.html
var page string

// Sizes of the diagram, in pixels.
const (
	laneWidth  = 36
	lineHeight = 18
	charWidth  = 8
	headHeight = 110
)

type label struct {
	X, Y int
	Text string
}

type row struct {
	*Event
	X, Y  int
	Lines []label
	// Arrow is the path from the row of its origin.
	Arrow string
}

// Draw writes an HTML page with a lane for each actor and an arrow from each origin.
func Draw(w io.Writer, violation string, summary []string, events []*Event) error {
	var lanes []label
	laneOf := map[string]int{}
	for _, e := range events {
		if e.Actor != "" && laneOf[e.Actor] == 0 {
			laneOf[e.Actor] = (len(lanes) + 1) * laneWidth
			lanes = append(lanes, label{laneOf[e.Actor], headHeight - lineHeight, e.Actor})
		}
	}
	var rows []row
	rowOf := map[*Event]row{}
	left, width, y := len(lanes)*laneWidth+laneWidth/2, 0, headHeight
	for _, e := range events {
		r := row{Event: e, X: laneOf[e.Actor], Y: y}
		for _, text := range e.lines() {
			r.Lines = append(r.Lines, label{left, y, text})
			width, y = max(width, left+len(text)*charWidth), y+lineHeight
		}
		rows = append(rows, r)
		rowOf[e], y = r, y+lineHeight/3
	}
	for i, r := range rows {
		if from, shown := rowOf[r.Origin]; shown {
			rows[i].Arrow = fmt.Sprintf("M%d %d Q%d %d %d %d", from.X, from.Y, (from.X+r.X-laneWidth)/2, (from.Y+r.Y)/2, r.X, r.Y)
		}
	}
	t, err := template.New("").Parse(page)
	if err != nil {
		return err
	}
	title, details, _ := strings.Cut(violation, "\n")
	return t.Execute(w,
		map[string]any{"Title": title, "Details": details, "Summary": summary, "Lanes": lanes, "Rows": rows, "Width": width, "Height": y})
}
