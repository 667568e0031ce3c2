package sim_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/examples/users"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
)

func TestClientAnswersLikeActorstest(t *testing.T) {
	use := func(d actors.Directory, sleep func(time.Duration)) (answers []string) {
		ctx := t.Context()
		note := func(v any, err error) { answers = append(answers, fmt.Sprint(v, " ", actors.CodeOf(err))) }
		for _, key := range []string{"b", "ab", "aa", "c"} {
			note(room.Join.Call(ctx, d, key, &roompb.JoinRequest{Member: "m"}))
		}
		for _, post := range [][2]string{{"k1", "one"}, {"k1", "one"}, {"k1", "other"}, {"k2", "two"}} {
			note(room.Say.Call(ctx, d, "b", &roompb.PostRequest{Author: "m", Text: post[1]}, actors.Idempotent(post[0])))
		}
		note(nil, actors.Delete(ctx, d, "room", "c"))
		note(actors.Count(ctx, d, "room", "a"))
		note(actors.Count(ctx, d, "hall", ""))
		note(d.ListActors(ctx, actors.ListQuery{Kind: "room", Limit: 2}))
		note(d.ListActors(ctx, actors.ListQuery{Kind: "room", After: "ab"}))
		note(d.ListActors(ctx, actors.ListQuery{Kind: "room", After: "b", Limit: 1, Descending: true, States: true}))
		for i, country := range []string{"NZ", "AU", "FR", "NZ", "AU"} {
			note(users.Update.Call(ctx, d, fmt.Sprint("u", i), &userspb.UpdateRequest{Country: country, Age: int32(i * 3 % 5)}))
		}
		sleep(5 * time.Second) // of simulated time, in which masters build the index
		note(actors.CountWhere(ctx, d, "user", "country != FR"))
		for q := (actors.ListQuery{Kind: "user", Where: "country in (NZ, AU)", Limit: 3, Descending: true, States: true}); ; {
			page, err := d.ListActors(ctx, q)
			note(page, err)
			if err != nil || page.Next == "" {
				break
			}
			q.After = page.Next
		}
		for _, key := range []string{"b", "c"} {
			state, _, err := actors.Inspect[*roompb.Room](ctx, d, "room", key)
			note(state, err)
		}
		note(room.Members.Call(ctx, d, "b", &roompb.MembersRequest{}, actors.MaxLag(time.Second)))
		positions := []actors.Position{actors.FromStart, actors.FromNow, "nowhere"}
		for ; len(positions) > 0; positions = positions[1:] {
			for e, err := range actors.Watch(ctx, d, "room", "", positions[0]) {
				note(e.Actor, err)
				if err == nil {
					positions = append(positions, e.Position)
				}
			}
		}
		return answers
	}
	var got []string
	mustPass(t, tiny(room.Behavior(), users.User()), func(w *sim.World) {
		c := w.Client()
		got = use(c, c.Sleep)
	})
	if want := use(actorstest.New(t, room.Behavior(), users.User()), func(time.Duration) {}); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestOutcomesAndWatchesUnderFaults(t *testing.T) {
	cfg := tiny(counter.Behavior(), room.Behavior())
	cfg.Nodes = 3
	var added, asked int64
	var posted, seen uint64
	mustPass(t, cfg, func(w *sim.World) {
		w.Go(func(c *sim.Client) {
			for e, err := range actors.Watch(c.Context(), c, "room", "r", actors.FromNow) {
				var post roompb.Post
				seen++
				if err != nil || e.Decode(&post) != nil || post.GetNumber() != seen {
					w.Fail("event %d is %v, %v", seen, &post, err)
				}
			}
		})
		c := w.Client()
		room.Join.Call(c.Context(), c, "r", &roompb.JoinRequest{Member: "m"})
		for range 3 {
			for node := range w.Nodes() {
				w.Pause(node)
			}
			c.Patience(time.Second)
			_, err := counter.Add.Call(c.Context(), c, "n", &counterpb.AddRequest{Delta: 1})
			for node := range w.Nodes() {
				w.Resume(node)
			}
			c.Typical()
			if e, ok := errors.AsType[*actors.Error](err); ok && e.Request != nil {
				asked++
				if _, err := counter.Add.Outcome(c.Context(), c, e.Request); err == nil {
					added++
				}
			}
			reply, _ := room.Say.Call(c.Context(), c, "r", &roompb.PostRequest{Author: "m", Text: "x"})
			posted = reply.GetNumber()
		}
		if n, err := counter.Get.Call(c.Context(), c, "n", &counterpb.GetRequest{}); err != nil || n.GetValue() != added {
			w.Fail("the counter is %v, %v; the outcomes add up to %d", n, err, added)
		}
	})
	if asked != 3 || posted != 3 || seen != 3 {
		t.Errorf("%d outcomes, %d posts and %d events, want 3 of each", asked, posted, seen)
	}
}
