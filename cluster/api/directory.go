package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// ActorView is the response of GET /v1/actors/{kind}/{key}: the committed state of an actor.
type ActorView struct {
	Kind      string `json:"kind"`
	Key       string `json:"key"`
	Partition uint64 `json:"partition"`
	// Version counts the turns that changed the actor. BehaviorVersion is the version of the
	// behavior that changed it last.
	Version         uint64 `json:"version"`
	BehaviorVersion uint64 `json:"behavior_version"`
	StateBytes      int    `json:"state_bytes"`
	// State is the state in protobuf's JSON form. If that fails, Payload has it in
	// base64, and Note says why.
	State   json.RawMessage `json:"state,omitempty"`
	Payload string          `json:"payload,omitempty"`
	Note    string          `json:"note,omitempty"`
	Timers  []TimerView     `json:"timers"`
	Buckets []BucketView    `json:"buckets"`
	// Sends are those that their receivers do not have yet, at most 100 of them. SendsTotal
	// counts all. Only the master knows them: they are absent if a slave answered.
	Sends      []SendView `json:"sends,omitzero"`
	SendsTotal uint64     `json:"sends_total,omitempty"`
}

// SendView is a pending send.
type SendView struct {
	// To is the receiver, KIND/KEY.
	To     string `json:"to"`
	Method string `json:"method"`
	// Since is when the sender's master queued it. A new master queues it again and restarts
	// Attempts.
	Since    time.Time `json:"since"`
	Attempts uint32    `json:"attempts"`
	// Error is that of the newest attempt that the receiver's node rejected.
	Error string `json:"error,omitempty"`
}

// TimerView is a timer that is set.
type TimerView struct {
	Name   string    `json:"name"`
	Due    time.Time `json:"due"`
	Method string    `json:"method"`
	// Every is the interval of a periodic timer; empty for a timer that fires once or by Cron.
	Every string `json:"every,omitempty"`
	// Cron is a cron expression in the time zone Zone.
	Cron string `json:"cron,omitempty"`
	Zone string `json:"zone,omitempty"`
	// MissedMax limits the policy "all"; 0: no limit.
	MissedMax uint32 `json:"missed_max,omitempty"`
	// Policy says what happens to missed firings: "fire_once", "skip" or
	// "all".
	Policy  string          `json:"policy,omitempty"`
	Request json.RawMessage `json:"request,omitempty"`
}

// BucketView is the size of a bucket. More means that it has more than Entries entries.
type BucketView struct {
	Bucket  string `json:"bucket"`
	Entries uint64 `json:"entries"`
	More    bool   `json:"more"`
}

// ListView is the response of GET /v1/actors/{kind}: one page of actors.
type ListView struct {
	Kind   string       `json:"kind"`
	Actors []ListedView `json:"actors"`
	// Next is the parameter after of the next page; empty on the last page.
	Next string `json:"next"`
	// Lacks names the lost partitions that a list with partial=true leaves out.
	Lacks string `json:"lacks,omitempty"`
	LookupView
}

// LookupView describes the answer to a filter. It is empty without the parameter where.
type LookupView struct {
	// Index is the fields of the index that answered, separated by commas.
	Index string `json:"index,omitempty"`
	// MaxAgeMillis is how old the answer can be; see actors.ListPage.
	MaxAgeMillis int64 `json:"max_age_ms,omitempty"`
}

// ListedView is one actor in a list.
type ListedView struct {
	Key             string `json:"key"`
	Version         uint64 `json:"version"`
	StateBytes      uint64 `json:"state_bytes"`
	BehaviorVersion uint64 `json:"behavior_version"`
	// IndexedValues is nil without a filter. As a pointer, it keeps ListedView comparable.
	*IndexedValues
}

// IndexedValues are an actor's values of the fields in LookupView.Index, as text.
type IndexedValues struct {
	Values []string `json:"values,omitempty"`
}

// CountView is the response of GET /v1/actors/{kind}?count=true.
type CountView struct {
	Kind   string `json:"kind"`
	Prefix string `json:"prefix"`
	Count  uint64 `json:"count"`
	// Lacks is as in ListView.
	Lacks string `json:"lacks,omitempty"`
	LookupView
}

// DeleteView is the response of DELETE /v1/actors/{kind}/{key}.
type DeleteView struct {
	Kind    string `json:"kind"`
	Key     string `json:"key"`
	Deleted bool   `json:"deleted"`
}

// ask sends a question to its partition and waits for the reply.
func (s *Server) ask(ctx context.Context, c *messages.Call) *messages.Reply {
	if s.engine.Route().GetPartitionCount() == 0 {
		return noCluster()
	}
	s.metrics.stale(c)
	replies := make(chan *messages.Reply, 1)
	s.submit(ctx, c, func(r *messages.Reply) { replies <- r })
	select {
	case reply := <-replies:
		return reply
	case <-ctx.Done():
		return unanswered(true, "the caller disconnected")
	}
}

// submit is like ask, but does not wait. done must not block.
func (s *Server) submit(ctx context.Context, c *messages.Call, done func(*messages.Reply)) {
	var answered atomic.Bool
	answer := func(r *messages.Reply) {
		if answered.CompareAndSwap(false, true) {
			done(r)
		}
	}
	stuck := time.AfterFunc(stuckAfter(c), func() { answer(unanswered(true, engineStuck)) })
	s.submitPaced(c, func() bool { return ctx.Err() != nil }, func(r *messages.Reply) {
		stuck.Stop()
		answer(r)
	})
}

// serveRead answers GET /v1/actors/{kind}/{key}.
func (s *Server) serveRead(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		s.problemOf(asError(err), nil).write(w)
		return
	}
	read, timeout, _, p := s.parseReadRequest(r)
	if p != nil {
		p.write(w)
		return
	}
	state, reply, err := s.directory.Actor(r.Context(), id, read, timeout)
	if err != nil {
		s.writeError(w, err)
		return
	}
	if p := s.receipt(w, reply, reply.GetPartition(), read.MaxLagMillis > 0); p != nil {
		p.write(w)
		return
	}
	w.Header().Set(HeaderVersion, strconv.FormatUint(state.GetVersion(), 10))
	writeJSON(w, http.StatusOK, path.kind.view(id, reply.GetPartition(), state))
}

// parseReadRequest parses the headers and parameters of a read-only request.
func (s *Server) parseReadRequest(r *http.Request, parameters ...string) (read directory.Freshness, timeout time.Duration, values map[string][]string, p *Problem) {
	if values, p = parseQuery(r, parameters...); p != nil {
		return
	}
	if read, p = parseRead(r); p != nil {
		return
	}
	timeout, p = s.parseTimeout(r)
	return read, min(timeout, s.cfg.Limits.CallTimeoutMax), values, p
}

// writeError sends the error of a request to a partition.
func (s *Server) writeError(w http.ResponseWriter, err error) {
	e := asError(err)
	var partition *uint64
	if e.Partition > 0 {
		partition = &e.Partition
	}
	p := s.problemOf(e, partition)
	if errors.Is(err, directory.ErrIndexNotReady) {
		p.errorID = ErrorIDIndexNotReady
	}
	p.write(w)
}

// view converts the stored state of an actor.
func (k *kind) view(id actors.ActorID, partition uint64, a *messages.ActorState) *ActorView {
	v := &ActorView{
		Kind: id.Kind, Key: id.Key, Partition: partition, Version: a.GetVersion(), BehaviorVersion: a.GetBehaviorVersion(),
		StateBytes: len(a.GetState()), Timers: []TimerView{}, Buckets: []BucketView{},
	}
	if k.behavior == nil {
		v.Payload, v.Note = base64.StdEncoding.EncodeToString(a.GetState()), "no node serves the kind, so the state is shown in base64"
	} else {
		c := contentOf(string(k.behavior.State().Descriptor().FullName()), k.behavior.State().New().Interface(), a.GetState())
		v.State, v.Payload, v.Note = c.json, c.payload, c.note
	}
	for _, t := range a.GetTimers() {
		v.Timers = append(v.Timers, k.timerView(t))
	}
	for _, b := range a.GetBuckets() {
		v.Buckets = append(v.Buckets, BucketView{Bucket: b.GetBucket(), Entries: b.GetEntries(), More: b.GetMore()})
	}
	if pending := a.GetSends(); pending != nil {
		v.Sends, v.SendsTotal = []SendView{}, pending.GetTotal()
		for _, s := range pending.GetSends() {
			v.Sends = append(v.Sends, SendView{
				To: s.GetKind() + "/" + s.GetKey(), Method: s.GetMethod(), Since: time.Unix(0, s.GetSince()).UTC(),
				Attempts: s.GetAttempts(), Error: s.GetReason(),
			})
		}
	}
	return v
}

func (k *kind) timerView(t *messages.TimerChange) TimerView {
	timer := t.GetTimer()
	v := TimerView{Name: t.GetName(), Due: time.Unix(0, timer.GetDue()).UTC(), Method: timer.GetMethod()}
	if every := time.Duration(timer.GetEvery()); every > 0 {
		v.Every = every.String()
	}
	if v.Every != "" || timer.GetCron() != "" {
		v.Cron, v.Zone, v.MissedMax = timer.GetCron(), timer.GetZone(), timer.GetMissedMax()
		policy := strings.TrimPrefix(strings.ToLower(timer.GetPolicy().String()), "timer_policy_")
		v.Policy = strings.TrimSuffix(policy, "_unspecified")
	}
	if m := k.methods[timer.GetMethod()]; m != nil {
		v.Request = contentOf("", m.Request.New().Interface(), timer.GetPayload()).json
	}
	return v
}

// listDefault is the default size of a page.
const listDefault = 100

// listRoute returns the route of a list. A filter reveals states, so it has a rule of its own.
func listRoute(r *http.Request) string {
	if r.URL.Query().Has("where") {
		return routeFind
	}
	return routeList
}

// serveList answers GET /v1/actors/{kind}.
func (s *Server) serveList(w http.ResponseWriter, r *http.Request, path *actorPath) {
	read, timeout, values, p := s.parseReadRequest(r, "prefix", "after", "limit", "count", "where", "partial")
	if p != nil {
		p.write(w)
		return
	}
	given := func(name string) string {
		if list := values[name]; len(list) > 0 {
			return list[0]
		}
		return ""
	}
	limit, count := listDefault, false
	var err error
	if text := given("limit"); text != "" {
		if limit, err = strconv.Atoi(text); err != nil || limit < 1 || limit > directory.ListLimitMax {
			invalid("limit=%.20q is not a number from 1 to %d", text, directory.ListLimitMax).write(w)
			return
		}
	}
	if text := given("count"); text != "" {
		if count, err = strconv.ParseBool(text); err != nil {
			invalid("count=%.20q is neither true nor false", text).write(w)
			return
		}
	}
	q := actors.ListQuery{
		Kind: path.names[0], Prefix: given("prefix"), Where: given("where"), After: given("after"), Limit: limit,
		MaxLag: time.Duration(read.MaxLagMillis) * time.Millisecond,
	}
	reader, lacks, p := s.listReader(r)
	if p != nil {
		p.write(w)
		return
	}
	var list *directory.Listing
	if len(values["where"]) > 0 {
		list, err = reader.Find(r.Context(), q, count, timeout)
	} else {
		ask := &messages.ListActors{Kind: q.Kind, Prefix: q.Prefix, After: q.After, Limit: uint32(limit), Count: count}
		list, err = reader.List(r.Context(), ask, read, timeout)
	}
	if err != nil {
		s.writeError(w, err)
		return
	}
	writeList(w, q, count, list, lacks)
}

func writeList(w http.ResponseWriter, q actors.ListQuery, count bool, list *directory.Listing, lacks string) {
	if q.MaxLag > 0 {
		w.Header().Set(HeaderLag, lagText(list.LagMillis))
	}
	var lookup LookupView
	if q.Where != "" {
		lookup = LookupView{Index: list.Index, MaxAgeMillis: list.MaxAge.Milliseconds()}
	}
	if count {
		writeJSON(w, http.StatusOK, CountView{Kind: q.Kind, Prefix: q.Prefix, Count: list.Count, Lacks: lacks, LookupView: lookup})
		return
	}
	view := ListView{Kind: q.Kind, Actors: []ListedView{}, Next: list.Next, Lacks: lacks, LookupView: lookup}
	for _, a := range list.Actors {
		view.Actors = append(view.Actors, ListedView{
			Key: a.GetKey(), Version: a.GetVersion(), StateBytes: a.GetStateBytes(), BehaviorVersion: a.GetBehaviorVersion(),
		})
		if q.Where != "" {
			view.Actors[len(view.Actors)-1].IndexedValues = &IndexedValues{a.GetValues()}
		}
	}
	writeJSON(w, http.StatusOK, view)
}

// serveDelete answers DELETE /v1/actors/{kind}/{key}.
func (s *Server) serveDelete(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		s.problemOf(asError(err), nil).write(w)
		return
	}
	call := &messages.Call{Kind: id.Kind, Key: id.Key, Delete: true}
	if _, p := parseQuery(r); p != nil {
		p.write(w)
		return
	}
	if p := s.parseHeaders(r, call); p != nil {
		p.write(w)
		return
	}
	call.Trace = s.traceOf(r.Header)
	reply := s.call(r.Context(), path.kind.deletion, call)
	s.reportTrace(call, w.Header())
	if p := s.receipt(w, reply, s.partitionOf(call), false); p != nil {
		p.write(w)
		return
	}
	writeJSON(w, http.StatusOK, DeleteView{Kind: id.Kind, Key: id.Key, Deleted: true})
}
