package actorstest_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var noticed = actors.NewInternalCommand[*actors.Notice, *pb.Count]("toy", "Noticed")

// newWatchBench also returns a check of the notices since the last one, which takes a regular expression.
func newWatchBench(t *testing.T, options ...actors.Option) (b *bench, wantNotices func(string)) {
	var got string
	b = newBench(t, append(options, actors.On(noticed, func(tx toyTx, n *actors.Notice) (*pb.Count, error) {
		got += fmt.Sprintf("[%s %s %s]", tx.From().Key, n.GetChange(), n.GetCause())
		return nil, nil
	}))...)
	return b, func(want string) {
		t.Helper()
		b.Settle()
		if want != "" {
			want = `\[` + want + `\]`
		}
		if !regexp.MustCompile("^" + want + "$").MatchString(got) {
			t.Errorf("got the notices %q, want %q", got, want)
		}
		got = ""
	}
}

func (b *bench) watch(watcher, key string) {
	b.in(watcher, func(tx toyTx) { tx.Watch(id(key), noticed) })
	b.Settle()
}

func TestWatcherGetsOneNoticeOfARemoval(t *testing.T) {
	for cause, remove := range map[string]func(b *bench){
		"deleted": func(b *bench) { b.in("child", func(tx toyTx) { tx.Delete() }) },
		"erased":  func(b *bench) { b.in("child", func(tx toyTx) { tx.Erase() }) },
		"expired": func(b *bench) { b.Advance(40 * time.Minute) },
	} {
		b, wantNotices := newWatchBench(t, actors.ExpireAfter(time.Hour))
		b.set("child", 1)
		b.Advance(30 * time.Minute)
		b.watch("a", "child")
		b.watch("a", "child")
		b.Restart()
		wantNotices("")
		remove(b)
		wantNotices("child CHANGE_GONE " + cause)

		b.watch("a", "child")
		wantNotices("child CHANGE_GONE not found")
		b.set("child", 1)
		b.in("child", func(tx toyTx) { tx.Delete() })
		wantNotices("")
	}
}

func TestNoNoticeRunsAfterItsWatch(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.set("child", 1)
	b.watch("left", "child")
	b.watch("deleted", "child")
	b.in("child", func(tx toyTx) { tx.Delete() })
	b.in("left", func(tx toyTx) { tx.Unwatch(id("child")) })
	b.in("deleted", func(tx toyTx) { tx.Delete() })
	wantNotices("")
}

func TestNoticesOfFailures(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.set("child", 1)
	b.watch("a", "child")
	for range 5 {
		_, _ = refuse.Call(t.Context(), b, "child", one(1))
		_, _ = fail.Call(t.Context(), b, "child", one(1))
	}
	wantNotices("")
	for range 5 {
		_, _ = boom.Call(t.Context(), b, "child", one(1))
	}
	const failing = "child CHANGE_FAILING [^[]*boom[^[]*"
	wantNotices(failing)
	b.watch("late", "child")
	wantNotices(failing)
	b.in("late", func(tx toyTx) { tx.Delete() })
	b.Advance(9 * time.Second)
	wantNotices("")
	b.Advance(time.Minute)
	wantNotices("child CHANGE_RECOVERED ")
}

func TestDeletionResetsTheCountOfFailures(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	panicTwice := func() {
		for range 2 {
			_, _ = boom.Call(t.Context(), b, "child", one(1))
		}
	}
	b.set("child", 1)
	b.watch("a", "child")
	panicTwice()
	if err := actors.Delete(t.Context(), b, "toy", "child"); err != nil {
		t.Fatal(err)
	}
	wantNotices("child CHANGE_GONE deleted")
	b.set("child", 1)
	b.watch("a", "child")
	panicTwice()
	wantNotices("")
}

func TestLimitsOfWatches(t *testing.T) {
	b, wantNotices := newWatchBench(t)
	b.failsIn("a", "can't watch itself", func(tx toyTx) { tx.Watch(tx.Actor(), noticed) })
	b.failsIn("a", "key", func(tx toyTx) { tx.Watch(id(""), noticed) })

	b.set("star", 1)
	for i := range actors.WatchersMax + 1 {
		b.watch(strconv.Itoa(i), "star")
	}
	wantNotices("star CHANGE_REFUSED it already has 1000 watchers")

	for page := range actors.RelationsMax / 100 {
		b.in("a", func(tx toyTx) {
			for i := range 100 {
				tx.Watch(id(fmt.Sprint(page, "-", i)), noticed)
			}
		})
	}
	b.failsIn("a", "more than 10000 topics and watches", func(tx toyTx) { news.Subscribe(tx, add) })
}
