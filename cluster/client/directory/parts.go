package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// replyGrace is how long a list outlasts its context's deadline. Its questions time out too, and their replies say why.
const replyGrace = 50 * time.Millisecond

// readAll reads parts until each has an answer. It starts no goroutines: their stacks would cost more than a lookup.
func (g *gathering) readAll(ctx context.Context) error {
	open := slices.DeleteFunc(slices.Clone(g.parts), func(p *part) bool { return p.found != nil })
	replies := make(chan *part, parallelMax)
	ended := ctx.Done()
	var overdue <-chan time.Time
	asking, abandon := context.WithCancel(ctx)
	defer abandon()
	for asked := 0; asked+len(open) > 0; {
		for ; asked < parallelMax && len(open) > 0; open = open[1:] {
			p := open[0]
			asked++
			g.question.submit(asking, p.portion, func(r *messages.Reply) {
				p.reply = r
				replies <- p
			})
		}
		select {
		case p := <-replies:
			asked--
			more, err := g.take(p)
			if err != nil {
				return g.explainTimeout(err)
			}
			open = append(open, more...)
		case <-ended:
			if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return unfinished(ctx)
			}
			ended = nil
			overdue = time.NewTimer(replyGrace).C
		case <-overdue:
			return g.explainTimeout(unfinished(ctx))
		}
	}
	return nil
}

func unfinished(ctx context.Context) error {
	return &actors.Error{Code: actors.CodeUnavailable, Message: "the list ended before all partitions had answered", Err: ctx.Err()}
}

// take records the reply for a part, and returns the parts that must be read because of it.
func (g *gathering) take(p *part) (open []*part, err error) {
	reply := p.reply
	p.reply = nil
	found, err := g.question.decode(p.portion, reply)
	if err != nil {
		return nil, err
	}
	g.question.reader.groups.learn(found.GetMerged().GetGroupEnd())
	g.answered = time.Now()
	g.lag = max(g.lag, reply.GetLagMs())
	p.found = found
	rest := p.narrow()
	for _, other := range rest {
		other.limit = min(other.limit, max(other.each, g.share(other.size())))
	}
	g.parts = append(g.parts, rest...)
	for _, p := range append(rest, p) {
		g.count += p.found.GetCount()
		if next := p.found.GetNext(); len(next) > 0 && g.question.counts() {
			p.after, p.found = next, nil
		}
		if p.found == nil {
			open = append(open, p)
		}
	}
	return open, nil
}

// narrow removes the partitions that a part's answer does not cover, and returns parts for them.
func (p *part) narrow() (rest []*part) {
	end := p.last
	p.last = min(p.first+uint64(p.found.GetMerged().GetOthers()), end)
	add := func(s span, found *messages.FoundActors) {
		other := &part{portion: p.portion, found: found}
		other.span = s
		rest = append(rest, other)
	}
	next := p.last + 1
	for _, found := range p.found.GetOthers() { // an older node answers for each partition
		found.Index = p.found.GetIndex()
		add(span{next, next}, found)
		next++
	}
	// Further answers probably cover as many partitions as this one.
	for _, s := range (span{next, end}).divide(int(next - p.first)) {
		add(s, nil)
	}
	return rest
}

// explainTimeout replaces the error of a count that was still getting answers when its time ran out. That error
// would blame the partition that was asked last.
func (g *gathering) explainTimeout(err error) error {
	q := &g.question
	late := q.deadline.Add(-q.timeout / 4)
	code := actors.CodeOf(err)
	timedOut := time.Until(q.deadline) < q.timeout/10 && (code == actors.CodeUnavailable || code == actors.CodeOverloaded)
	if !timedOut || g.count == 0 || g.answered.Before(late) {
		return err
	}
	return &actors.Error{Code: actors.CodeUnavailable, Err: context.DeadlineExceeded, Message: fmt.Sprintf(
		"the count had reached %d when its %v ran out; it reads every match, so set a longer timeout",
		g.count, q.timeout.Round(time.Millisecond))}
}
