package apitypes

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// KindsView is the response of GET /v1/kinds.
type KindsView struct {
	Node  string     `json:"node"`
	Kinds []KindView `json:"kinds"`
}

// KindView describes a kind in the response of GET /v1/kinds.
type KindView struct {
	Kind    string       `json:"kind"`
	Version uint64       `json:"version"`
	State   string       `json:"state"`
	Methods []MethodView `json:"methods"`
	// Tasks lists the names of the kind's tasks.
	Tasks []string `json:"tasks,omitempty"`
	// Schedules lists the schedules that this node's program declares, ordered by key and name.
	Schedules []ScheduleView `json:"schedules,omitempty"`
	// ExpireAfter is the time without commands after which an actor is deleted; empty: never.
	ExpireAfter string `json:"expire_after,omitempty"`
	// Join is the command with which clients become members; empty if the kind has no presence.
	Join string `json:"join,omitempty"`
	// Broadcasts and PublicEvents are sorted names.
	Broadcasts   []string `json:"broadcasts,omitempty"`
	PublicEvents []string `json:"public_events,omitempty"`
}

// ScheduleView describes a declared schedule.
type ScheduleView struct {
	// Key is the key of the schedule's actor.
	Key    string `json:"key"`
	Name   string `json:"name"`
	Method string `json:"method"`
	// Every is the interval. It is empty if the schedule has Cron and Zone.
	Every string `json:"every,omitempty"`
	Cron  string `json:"cron,omitempty"`
	Zone  string `json:"zone,omitempty"`
}

// MethodView describes a method.
type MethodView struct {
	Name  string `json:"name"`
	Query bool   `json:"query"`
	// Internal means that clients cannot call it.
	Internal bool `json:"internal,omitempty"`
	// Request and Reply list the fields: "AddRequest { int64 delta }".
	Request string `json:"request"`
	Reply   string `json:"reply"`
}

// DescribeKind describes a behavior and its methods.
func DescribeKind(b *actors.Behavior) KindView {
	view := KindView{Kind: b.Kind(), Version: b.Version(), State: actors.DescribeMessage(b.State().Descriptor())}
	for _, m := range b.Methods() {
		view.Methods = append(view.Methods, MethodView{
			Name: m.Name, Query: m.Query, Internal: m.Internal,
			Request: actors.Describe(m), Reply: actors.DescribeMessage(m.Reply.Descriptor()),
		})
	}
	for _, w := range b.Works() {
		view.Tasks = append(view.Tasks, w.Name)
	}
	if d := b.ExpireAfter(); d > 0 {
		view.ExpireAfter = d.String()
	}
	if join := b.JoinMethod(); join != nil {
		view.Join = join.Name
	}
	view.Broadcasts = slices.Sorted(maps.Keys(b.Broadcasts()))
	view.PublicEvents = slices.Sorted(maps.Keys(b.PublicEvents()))
	schedules := b.Schedules(time.Now())
	for _, key := range slices.Sorted(maps.Keys(schedules)) {
		for _, change := range schedules[key] {
			t := change.GetTimer()
			s := ScheduleView{
				Key: key, Name: strings.TrimPrefix(change.GetName(), protocol.ScheduleTimerPrefix),
				Method: t.GetMethod(), Cron: t.GetCron(), Zone: t.GetZone(),
			}
			if s.Cron == "" {
				s.Every = time.Duration(t.GetEvery()).String()
			}
			view.Schedules = append(view.Schedules, s)
		}
	}
	return view
}
