package calls

import (
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// serveRead answers GET /v1/actors/{kind}/{key}.
func (a *Actors) serveRead(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		httpio.ProblemOf(err, a.Names).Write(w)
		return
	}
	read, timeout, _, p := a.Parser.readRequest(r)
	if p != nil {
		p.Write(w)
		return
	}
	state, reply, err := withRelated(a.Reader).Actor(r.Context(), id, read, timeout)
	if err != nil {
		httpio.Error(w, err, a.Names)
		return
	}
	if p := receipt(w, a.Names, reply, reply.GetPartition(), read.MaxLagMillis > 0); p != nil {
		p.Write(w)
		return
	}
	view := actorView(path.kind, id, reply.GetPartition(), state)
	stored := view.Version > 0 || len(view.Timers)+len(view.Buckets) > 0
	if !stored && view.SendsTotal > 0 {
		missing := &actors.Error{Code: actors.CodeNotFound, Message: protocol.OnlySendsText(id.String(), view.SendsTotal)}
		p := httpio.ProblemOf(missing, a.Names)
		p.Sends = view.Sends
		p.Write(w)
		return
	}
	w.Header().Set(apitypes.HeaderVersion, strconv.FormatUint(state.GetVersion(), 10))
	addRelated(view, state.GetRelated(), a.Callers.Of(r.Context()).Identity)
	httpio.WriteJSON(w, http.StatusOK, view)
}

// actorView converts the stored state of an actor.
func actorView(k *dispatch.Kind, id actors.ActorID, partition uint64, a *messages.ActorState) *apitypes.ActorView {
	v := &apitypes.ActorView{
		Kind: id.Kind, Key: id.Key, Partition: partition, Version: a.GetVersion(), BehaviorVersion: a.GetBehaviorVersion(),
		StateBytes: len(a.GetState()), Timers: []apitypes.TimerView{}, Buckets: []apitypes.BucketView{},
	}
	if k.Behavior == nil {
		v.Payload = base64.StdEncoding.EncodeToString(a.GetState())
		v.Note = "no node serves the kind, so the state is shown in base64"
	} else {
		c := apitypes.ContentOf(string(k.Behavior.State().Descriptor().FullName()), k.Behavior.State().New().Interface(), a.GetState())
		v.State, v.Payload, v.Note = c.JSON, c.Payload, c.Note
	}
	for _, t := range a.GetTimers() {
		v.Timers = append(v.Timers, timerView(k, t))
	}
	for _, b := range a.GetBuckets() {
		v.Buckets = append(v.Buckets, apitypes.BucketView{Bucket: b.GetBucket(), Entries: b.GetEntries(), More: b.GetMore()})
	}
	if l := a.GetLocked(); l != nil {
		v.Locked = new(apitypes.LockedActorOf(l))
		v.Locked.Error = l.GetReason()
	}
	if pending := a.GetSends(); pending != nil {
		v.Sends = []apitypes.SendView{}
		v.SendsTotal = pending.GetTotal()
		for _, s := range pending.GetSends() {
			v.Sends = append(v.Sends, apitypes.SendView{
				To: s.GetKind() + "/" + s.GetKey(), Method: s.GetMethod(), Since: time.Unix(0, s.GetSince()).UTC(),
				Attempts: s.GetAttempts(), Error: s.GetReason(),
			})
		}
	}
	return v
}

func timerView(k *dispatch.Kind, t *messages.TimerChange) apitypes.TimerView {
	timer := t.GetTimer()
	v := apitypes.TimerView{Name: t.GetName(), Due: time.Unix(0, timer.GetDue()).UTC(), Method: timer.GetMethod()}
	if every := time.Duration(timer.GetEvery()); every > 0 {
		v.Every = every.String()
	}
	if v.Every != "" || timer.GetCron() != "" {
		v.Cron = timer.GetCron()
		v.Zone = timer.GetZone()
		v.MissedMax = timer.GetMissedMax()
		policy := strings.TrimPrefix(strings.ToLower(timer.GetPolicy().String()), "timer_policy_")
		v.Policy = strings.TrimSuffix(policy, "_unspecified")
	}
	if m := k.Methods[timer.GetMethod()]; m != nil {
		v.Request = apitypes.ContentOf("", m.Request.New().Interface(), timer.GetPayload()).JSON
	}
	return v
}

// serveWatch answers GET /v1/actors/{kind}/watch and /v1/actors/{kind}/{key}/watch
// with server-sent events.
func (a *Actors) serveWatch(w http.ResponseWriter, r *http.Request, path *actorPath) {
	from, p := watchFrom(r)
	if p != nil {
		p.Write(w)
		return
	}
	key := ""
	if path.parts == 3 {
		id, err := path.id()
		if err != nil {
			httpio.ProblemOf(err, a.Names).Write(w)
			return
		}
		key = id.Key
	}
	show := func(e *messages.EventRow, _ actors.Position) any { return path.kind.EventView(e) }
	a.Watches.Serve(w, r, a.Watches.Request(path.names[0], key, from), show)
}

// watchFrom is the start of a watch: the client's last event, else the URL's position, else
// now.
func watchFrom(r *http.Request) (actors.Position, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "from")
	if p != nil {
		return "", p
	}
	if id := r.Header.Get(apitypes.HeaderLastEventID); id != "" {
		return actors.Position(id), nil
	}
	return actors.Position(values.Get("from")), nil
}
