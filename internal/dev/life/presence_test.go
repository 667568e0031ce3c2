package life

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/member"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file has the clients that join rooms, and checks the rooms' members.

const rooms, residentsPerRoom = 2, 2

// residents are the clients that stay through all actions, even those that end the workload.
type residents struct {
	running sync.WaitGroup
	// newest has the newest membership of each.
	newest [rooms][residentsPerRoom]atomic.Pointer[member.Member]
}

func (l *life) startResidents() {
	for room := range rooms {
		for i := range residentsPerRoom {
			l.residents.running.Go(func() { l.reside(room, &l.residents.newest[room][i]) })
		}
	}
}

// reside joins a room again whenever its membership ends.
func (l *life) reside(room int, newest *atomic.Pointer[member.Member]) {
	for sched.Sleep(l.ctx, often) == nil {
		m, err := l.joinRoom(l.ctx, room)
		if err != nil {
			l.note("a resident cannot join room %d: %v", room, err)
			continue
		}
		newest.Store(m)
		select {
		case <-m.Done():
			l.note("the resident %s of room %d: %v", m.ID(), room, m.Err())
		case <-l.ctx.Done():
			m.Leave(l.ctx)
		}
	}
}

// memberConfig has the machines so far. The founder is among them.
func (l *life) memberConfig() member.Config {
	return member.Config{Nodes: l.site.Addresses(), TLS: l.site.adminTLS}
}

func (l *life) joinRoom(ctx context.Context, room int) (*member.Member, error) {
	return member.Join(ctx, l.memberConfig(), app.Arrive, strconv.Itoa(room), &pb.Job{})
}

// joinAndLeave repeats after any error: a node may not know of a new certificate yet.
func joinAndLeave(u *use) error {
	return u.retry(func(ctx context.Context) error {
		m, err := u.workload.life.joinRoom(ctx, u.random.IntN(rooms))
		if err == nil {
			err = m.Leave(ctx)
		}
		if err != nil {
			return errors.Join(errNotYet, err)
		}
		return nil
	})
}

// joinAndVanish uses a bare socket, because the Go client never vanishes.
func joinAndVanish(u *use) error {
	return u.retry(func(ctx context.Context) error {
		address := u.workload.addresses[u.random.IntN(len(u.workload.addresses))]
		if err := u.workload.life.vanishAt(ctx, address, u.random.IntN(rooms)); err != nil {
			return errors.Join(errNotYet, err)
		}
		return nil
	})
}

func (l *life) vanishAt(ctx context.Context, address string, room int) error {
	conn, _, _, err := ws.Dialer{TLSConfig: l.site.adminTLS()}.Dial(ctx, "wss://"+address+apitypes.SocketPath)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	for _, text := range []string{`{"type":"hello"}`, fmt.Sprintf(`{"type":"join","id":1,"kind":%q,"key":"%d"}`, app.Rooms, room)} {
		if err := wsutil.WriteClientText(conn, []byte(text)); err != nil {
			return err
		}
	}
	for in := (apitypes.SocketMessage{}); in.Type != apitypes.SocketJoined; {
		text, err := wsutil.ReadServerText(conn)
		if err != nil {
			return err
		}
		if json.Unmarshal(text, &in) != nil || in.Error != nil {
			return fmt.Errorf("the node sent %s", text)
		}
	}
	return nil
}

// checkRooms waits until only the residents are members, and hear each other.
func (l *life) checkRooms(c actors.Client) {
	for room := range rooms {
		l.await("alive: members that equal the open connections, and their broadcasts", func() error { return l.checkRoom(c, room) })
	}
}

func (l *life) checkRoom(c actors.Client, room int) error {
	key := strconv.Itoa(room)
	var members []*member.Member
	var ids []string
	for i := range residentsPerRoom {
		if m := l.residents.newest[room][i].Load(); m != nil {
			members = append(members, m)
			ids = append(ids, m.ID())
		}
	}
	slices.Sort(ids)
	if len(ids) < residentsPerRoom {
		return fmt.Errorf("only the residents %q have joined room %d", ids, room)
	}
	if err := l.requireMembers(c, app.Attendance, key, ids...); err != nil {
		return err
	}
	return l.checkBroadcasts(c, key, members[0], members[1])
}

// checkBroadcasts checks that a member hears another one, and its room.
func (l *life) checkBroadcasts(c actors.Client, room string, sender, listener *member.Member) error {
	ctx, cancel := context.WithTimeout(l.ctx, 3*time.Second)
	defer cancel()
	waves := member.Listen(ctx, listener, app.Wave)
	if err := member.Send(sender, app.Wave, &pb.Job{}); err != nil {
		return err
	}
	if _, err := app.Greet.Call(ctx, c, room, &pb.Job{}); err != nil {
		return err
	}
	heard := map[string]bool{}
	for wave := range waves {
		heard[wave.Member] = true
		if heard[sender.ID()] && heard[""] {
			return nil
		}
	}
	return fmt.Errorf("in room %s, the broadcast of a member has arrived: %t; that of the room: %t", room, heard[sender.ID()], heard[""])
}
