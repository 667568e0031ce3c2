// Package good has what looks like a mistake and is none.
package good

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var (
	Join    = actors.NewCommand[*pb.JoinRequest, *pb.MembersReply]("room", "Join")
	Say     = actors.NewCommand[*pb.PostRequest, *pb.PostReply]("room", "Post")
	Members = actors.NewQuery[*pb.MembersRequest, *pb.MembersReply]("room", "Members")
	Fetch   = actors.NewTask[*pb.HistoryRequest, *pb.PostRequest]("room", "Fetch")
	posts   = actors.NewBucket[*pb.Post]("posts")

	limits = map[string]int{"guest": 1}
	start  time.Time
)

// Behavior is made once, before there are turns: it may look at the world. Works may
// do everything.
func Behavior(client *http.Client) *actors.Behavior {
	start = time.Now()
	prefix := os.Getenv("PREFIX")
	var mu sync.Mutex
	fetched := 0
	return actors.Define("room",
		actors.On(Join, join),
		actors.On(Say, func(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
			m.Text = prefix + m.GetText()
			return say(tx, m)
		}),
		actors.Read(Members, members),
		actors.DoWith(Fetch, actors.TaskPolicy{MaxAttempts: 3}, func(ctx context.Context, m *pb.HistoryRequest) (*pb.PostRequest, error) {
			time.Sleep(time.Duration(actors.RunningTask(ctx).Attempt))
			return nil, actors.Report(ctx, m)
		}),
		actors.Do(Fetch, func(ctx context.Context, m *pb.HistoryRequest) (*pb.PostRequest, error) {
			mu.Lock()
			defer mu.Unlock()
			fetched++
			done := make(chan struct{})
			go close(done)
			select {
			case <-done:
			case <-time.After(time.Second):
			}
			resp, err := client.Get("http://example.com")
			if err != nil {
				return nil, err
			}
			return &pb.PostRequest{}, resp.Body.Close()
		}),
		actors.Upgrade(2, func(s *pb.Room) error {
			slices.Sort(s.GetMembers())
			s.Posts = 0
			return nil
		}),
		actors.OnActivate(func(v actors.View[*pb.Room]) { _ = v.Now() }),
	)
}

func join(tx *actors.Tx[*pb.Room], m *pb.JoinRequest) (*pb.MembersReply, error) {
	at := tx.Now()
	tx.State.Posts += uint64(time.Minute) + uint64(at.Add(time.Second).Unix())
	shuffle := rand.New(rand.NewPCG(1, uint64(limits["guest"])))
	tx.State.Posts += shuffle.Uint64() + tx.Rand().Uint64()
	if ip := net.ParseIP(m.GetMember()); ip.IsLoopback() || errors.Is(context.Canceled, os.ErrNotExist) {
		return nil, actors.Reject("no", http.StatusText(http.StatusForbidden))
	}

	// Locals of the turn, in closures, behind pointers, in helpers that hold the Tx.
	n, byName := 0, map[string]int{}
	count := func() { n++; byName["x"]++ }
	count()
	p := &n
	*p = 3
	each := func(tx *actors.Tx[*pb.Room], who string) { n += len(who) + int(tx.State.GetPosts()) }
	each(tx, m.GetMember())
	s := turnStep{tx: tx}
	s.total++
	s.tell(m.GetMember())
	defer func() { tx.State.Posts++ }()

	// Copies of what is shared.
	mine := maps.Clone(limits)
	mine["x"] = 1
	guest := limits["guest"]
	guest++
	own := start
	own = own.Add(1)

	// The state may be given away whole, and come back.
	tx.State = proto.CloneOf(tx.State)
	tx.State.Members = append(tx.State.Members, m.GetMember())
	list := tx.State.Members
	list[0] = "x"
	Fetch.Go(tx, &pb.HistoryRequest{}, Say)
	return reply(tx.State), nil
}

type turnStep struct {
	tx    *actors.Tx[*pb.Room]
	total int
}

func (s *turnStep) tell(who string) {
	s.total++
	Say.Send(s.tx, who, &pb.PostRequest{})
}

func say(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
	votes := map[string]uint64{}
	for _, who := range tx.State.GetMembers() {
		votes[who]++
	}
	// Loops over a map whose order does not matter.
	sum, names := uint64(0), []string{}
	for who, n := range votes {
		sum += n
		names = append(names, who)
		posts.Put(tx, who, &pb.Post{Number: n})
		posts.Put(tx, "vote-"+who, &pb.Post{Number: n})
	}
	sort.Strings(names)
	for _, who := range names {
		Say.Send(tx, who, m)
	}
	for _, who := range slices.Sorted(maps.Keys(votes)) {
		tx.Emit(&pb.Post{Author: who})
	}
	tx.State.Members = nil
	for who := range votes {
		tx.State.Members = append(tx.State.Members, who)
	}
	slices.Sort(tx.State.GetMembers())
	for who, post := range posts.All(tx) {
		Say.Send(tx, who, &pb.PostRequest{Text: post.GetText()})
	}
	for who := range votes {
		page := &pb.MembersReply{}
		page.Members = append(page.Members, who)
	}
	return &pb.PostReply{Number: sum}, nil
}

func members(v actors.View[*pb.Room], _ *pb.MembersRequest) (*pb.MembersReply, error) {
	clone := proto.CloneOf(v.State)
	clone.Posts++
	sorted := slices.Clone(v.State.GetMembers())
	slices.Sort(sorted)
	out := reply(v.State)
	out.Posts = 1
	out.Members = append(out.Members, strings.Join(sorted, ","))
	var state *pb.Room
	state = v.State
	state = &pb.Room{}
	state.Posts = 1
	return out, nil
}

func reply(r *pb.Room) *pb.MembersReply { return &pb.MembersReply{Members: r.GetMembers()} }

// What nobody calls from a turn may do as it likes.
func serve(client actors.Client) {
	go func() { _, _ = Members.Call(context.Background(), client, "x", nil) }()
	time.Sleep(time.Since(start))
}

// Names are told by their packages, not by how they look.
type fake struct{}

func (fake) Now() time.Time { return time.Time{} }
func (fake) Sleep()         {}

func looks(tx *actors.Tx[*pb.Room]) {
	time := fake{}
	_ = time.Now()
	time.Sleep()
}

func logs(tx *actors.Tx[*pb.Room], v actors.View[*pb.Room]) {
	for name, limit := range limits {
		tx.Logger().With("name", name).Info("limit", "value", limit)
	}
	v.Logger().Debug("members", "all", v.State.GetMembers())
}
