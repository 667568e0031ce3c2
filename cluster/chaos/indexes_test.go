package chaos

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
)

// ListActors repeats an actor of a page, or forgets one.
func (l *liar) ListActors(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) {
	page, err := l.world.ListActors(ctx, q)
	switch {
	case err != nil || len(page.Actors) == 0:
	case l.lie == "repeats":
		page.Actors = append(page.Actors, page.Actors[0])
	case l.lie == "forgets":
		page.Actors = page.Actors[1:]
	}
	return page, err
}
