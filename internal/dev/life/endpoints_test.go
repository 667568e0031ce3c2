package life

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

// This file has the endpoints of subscriptions. They follow docs/concepts/events.md.

// An inbox receives the events of accounts.
type inbox struct {
	mu       sync.Mutex
	secret   webhook.Secret
	received map[place]bool
	// refusing is an account whose events fail.
	refusing string
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	in.mu.Lock()
	secret := in.secret
	in.mu.Unlock()
	event, err := webhook.Receive(r, secret)
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnauthorized)
		return
	}
	var booked struct{ Entry string }
	if json.Unmarshal(event.Data, &booked) != nil {
		return // a gap
	}
	in.change(func() {
		if in.refusing != "" && event.Subject == in.refusing {
			http.Error(w, "refused on purpose", http.StatusInternalServerError)
			return
		}
		in.received[place{actors.ActorID{Kind: app.Accounts, Key: event.Subject}, booked.Entry}] = true
	})
}

func (in *inbox) change(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
}

func (in *inbox) has(p place) (found bool) {
	in.change(func() { found = in.received[p] })
	return found
}

func (in *inbox) forget(deleted func(actors.ActorID) bool) {
	in.change(func() { maps.DeleteFunc(in.received, func(p place, _ bool) bool { return deleted(p.actor) }) })
}

// A mirror keeps a copy of one kind from a change feed.
type mirror struct {
	secret webhook.Secret

	mu        sync.Mutex
	positions map[uint64]position
	rows      map[rowKey]mirroredRow
}

// A position is the newest change of a partition.
type position struct{ version, checkpoint string }

type mirroredRow struct{ value, hash, version string }

func newMirror(secret webhook.Secret) *mirror {
	return &mirror{secret: secret, positions: map[uint64]position{}, rows: map[rowKey]mirroredRow{}}
}

func (m *mirror) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	events, err := webhook.ReceiveBatch(r, m.secret)
	changes := make([]webhook.Change, len(events))
	for i := 0; i < len(events) && err == nil; i++ {
		err = json.Unmarshal(events[i].Data, &changes[i])
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	first := changes[0]
	at := m.positions[first.Partition]
	if first.PreviousCheckpoint != "" && at.checkpoint != "" && first.PreviousCheckpoint != at.checkpoint {
		w.Header().Set(webhook.CheckpointHeader, at.checkpoint)
		w.WriteHeader(http.StatusPreconditionFailed)
		return
	}
	if first.Previous > at.version || epochOf(first.Version) < epochOf(at.version) {
		w.WriteHeader(http.StatusConflict)
		return
	}
	for i, change := range changes {
		if change.Version > at.version {
			m.apply(events[i], change)
			at = position{change.Version, change.Checkpoint}
		}
	}
	m.positions[first.Partition] = at
}

func epochOf(version string) string {
	epoch, _, _ := strings.Cut(version, "-")
	return epoch
}

func (m *mirror) apply(event *webhook.Event, change webhook.Change) {
	key := rowKey{event.Subject, change.Bucket, string(change.Entry)}
	switch event.Type {
	case webhook.StatePut, webhook.EntryPut:
		m.rows[key] = mirroredRow{canonical(change.Value), change.Hash, change.Version}
	case webhook.EntryDeleted:
		delete(m.rows, key)
	case webhook.ActorDeleted, webhook.ActorErased:
		maps.DeleteFunc(m.rows, func(k rowKey, _ mirroredRow) bool { return k.actor == event.Subject })
	case webhook.CopyEnded:
		maps.DeleteFunc(m.rows, func(_ rowKey, row mirroredRow) bool {
			return row.hash >= change.FirstHash && row.hash <= change.LastHash && row.version < change.Since
		})
	}
}

func (m *mirror) has(p place) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, found := m.rows[rowKey{p.actor.Key, "entries", p.name}]
	return found
}

func (m *mirror) copy() table {
	m.mu.Lock()
	defer m.mu.Unlock()
	rows := table{}
	for key, row := range m.rows {
		rows[key] = row.value
	}
	return rows
}
