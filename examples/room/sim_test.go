package room_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/room"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Clients post while nodes crash, links break and disks lose unsynced writes. At the end a
// room's history has every acknowledged post under its acknowledged number, in an order that
// agrees with what clients saw. A post of unknown outcome may appear once.
func TestHistoryIsWhatWasSaid(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 4, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{room.Behavior()}
		said := 0
		sim.Test(t, cfg, func(w *sim.World) { simulate(w, &said) })
		if said < 100 {
			t.Errorf("%d posts are too few to prove anything", said)
		}
	})
}

// utterance is one call of Say; number 0: its outcome is unknown.
type utterance struct {
	author      string
	number      uint64
	asked, told time.Duration
}

// talk are the posts to one room by text; each text is unique.
type talk map[string]utterance

func simulate(w *sim.World, said *int) {
	rooms := map[string]talk{"hall": {}, "kitchen": {}}
	for range 6 {
		w.Go(func(c *sim.Client) {
			author := fmt.Sprintf("client-%d", c.Index())
			for n := 0; c.Running(); n++ {
				key := []string{"hall", "kitchen"}[c.Rand().IntN(2)]
				u := utterance{author: author, asked: w.Now()}
				text := fmt.Sprintf("%s says %d", author, n)
				got, err := room.Say.Call(c.Context(), c, key, &pb.PostRequest{Author: author, Text: text})
				switch code := actors.RejectionOf(err).GetCode(); {
				case code == "not_member":
					_, _ = room.Join.Call(c.Context(), c, key, &pb.JoinRequest{Member: author}) // else it is rejected again
				case code != "":
					w.Fail("%s in %s: %v", text, key, err)
				default:
					u.number = got.GetNumber()
					u.told = w.Now()
					rooms[key][text] = u
					*said++
				}
				c.Think()
			}
		})
	}
	for _, key := range []string{"hall", "kitchen"} {
		w.Finally("the history of "+key+" is what was said", func(c *sim.Client) error {
			posts, err := everything(c, key)
			if err == nil {
				err = rooms[key].check(posts)
			}
			return err
		})
	}
	w.Sleep(time.Minute)
}

// everything reads a room's whole history, page by page.
func everything(c *sim.Client, key string) ([]*pb.Post, error) {
	var posts []*pb.Post
	for more := true; more; {
		page, err := room.History.Call(c.Context(), c, key, &pb.HistoryRequest{After: uint64(len(posts)), Limit: 37})
		if err != nil {
			return nil, err
		}
		posts = append(posts, page.GetPosts()...)
		more = page.GetMore()
	}
	return posts, nil
}

// check compares a history with the posts.
func (said talk) check(posts []*pb.Post) error {
	found := map[string]bool{}
	earliest := time.Duration(math.MaxInt64) // when one of the later posts was answered
	for i, p := range slices.Backward(posts) {
		u, known := said[p.GetText()]
		switch {
		case p.GetNumber() != uint64(i+1):
			return fmt.Errorf("post %d is in place %d", p.GetNumber(), i+1)
		case !known || u.author != p.GetAuthor():
			return fmt.Errorf("nobody said %v", p)
		case found[p.GetText()]:
			return fmt.Errorf("%v is there twice", p)
		case u.number > 0 && u.number != p.GetNumber():
			return fmt.Errorf("%v was acknowledged as number %d", p, u.number)
		case u.asked > earliest:
			return fmt.Errorf("%v was asked for at %v, after a later one had been answered", p, u.asked)
		}
		found[p.GetText()] = true
		if u.number > 0 {
			earliest = min(earliest, u.told)
		}
	}
	for text, u := range said {
		if u.number > 0 && !found[text] {
			return fmt.Errorf("%q, acknowledged as number %d, is not there", text, u.number)
		}
	}
	return nil
}

// The check of the simulation must be able to fail.
func TestCheck(t *testing.T) {
	said := talk{
		"a": {author: "ann", number: 1, asked: 1, told: 2}, "b": {author: "bob", asked: 1},
		"c": {author: "ann", number: 3, asked: 3, told: 4},
	}
	a, b, c := &pb.Post{Number: 1, Author: "ann", Text: "a"},
		&pb.Post{Number: 2, Author: "bob", Text: "b"}, &pb.Post{Number: 3, Author: "ann", Text: "c"}
	if err := said.check([]*pb.Post{a, b, c}); err != nil {
		t.Errorf("a sound history: %v", err)
	}
	late := talk{"a": {author: "ann", number: 1, asked: 5, told: 6}, "b": said["b"], "c": said["c"]}
	if late.check([]*pb.Post{a, b, c}) == nil {
		t.Errorf("a post before one that was answered earlier is not noticed")
	}
	for name, posts := range map[string][]*pb.Post{
		"lost": {a, b}, "lost first": {b, c}, "twice": {a, a, c}, "nobody's": {a, {Number: 2, Text: "x"}, c},
		"of another": {a, {Number: 2, Author: "eve", Text: "b"}, c},
		"renumbered": {{Number: 1, Author: "ann", Text: "c"}, b, {Number: 3, Author: "ann", Text: "a"}},
	} {
		if said.check(posts) == nil {
			t.Errorf("a history with a post that is %s is not noticed", name)
		}
	}
}
