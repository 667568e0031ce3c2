package term

import (
	"fmt"
	"time"
)

// The least time between two updates of a Progress, on a terminal and in a log.
const (
	progressRedraw = 100 * time.Millisecond
	progressLog    = 10 * time.Second
)

// progressWidth keeps the line from wrapping, after which it could not be redrawn.
const progressWidth = 76

// A Progress shows how far a long command has come, on standard error. A terminal gets one line that
// is redrawn, and a log a new line every ten seconds. It is not safe for concurrent use.
type Progress struct {
	terminal *Terminal
	redraws  bool
	// drawn means that the cursor is at the end of the line.
	drawn bool
	last  time.Time
}

// Progress returns a line of progress. Quiet suppresses it.
func (t *Terminal) Progress() *Progress {
	return &Progress{terminal: t, redraws: IsTerminal(t.Err), last: time.Now()}
}

// Update shows a text, unless the last one is recent.
func (p *Progress) Update(text string) {
	switch since := time.Since(p.last); {
	case p.terminal.Quiet:
	case p.redraws && since >= progressRedraw:
		fmt.Fprintf(p.terminal.Err, "\r\x1b[K%s", Shortened(text, progressWidth))
		p.drawn = true
		p.last = time.Now()
	case since >= progressLog:
		fmt.Fprintln(p.terminal.Err, text)
		p.last = time.Now()
	}
}

// Clear removes the line. Call it before any other output.
func (p *Progress) Clear() {
	if p.drawn {
		fmt.Fprint(p.terminal.Err, "\r\x1b[K")
		p.drawn = false
	}
}

// ShowElapsed shows a text with the elapsed time, until stop is called.
func (t *Terminal) ShowElapsed(text string) (stop func()) {
	stopped := make(chan struct{})
	progress := t.Progress()
	go func() {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for seconds := 1; ; seconds++ {
			select {
			case <-ticker.C:
				progress.Update(fmt.Sprintf("%s: %d s", text, seconds))
			case <-stopped:
				return
			}
		}
	}()
	return func() {
		stopped <- struct{}{}
		progress.Clear()
	}
}
