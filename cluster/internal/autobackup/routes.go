package autobackup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// ownerTimeout limits the wait for the ring owner's view.
	ownerTimeout = 2 * time.Second
	// levelTimeout limits the wait for a new cluster to reach its feature level.
	levelTimeout = 5 * time.Second
)

// request is a request of a client or of another node.
type request struct {
	decode func(into any) error
}

// Routes returns the routes for api.Config.
func (s *Service) Routes() map[string]http.Handler {
	return map[string]http.Handler{
		"GET " + backups.Path:            handler(s.show),
		"POST " + backups.SchedulePath:   handler(s.set),
		"DELETE " + backups.SchedulePath: handler(s.delete),
		"POST " + backups.RunPath:        handler(s.runNow),
		"GET " + ownViewPath:             handler(s.showOwn),
		"POST " + checkPath:              handler(s.checkOwn),
		"POST " + sweepPath:              handler(s.sweepOwn),
	}
}

func handler[T any](serve func(context.Context, request) (T, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		value, err := serve(r.Context(), request{func(into any) error { return api.ReadJSON(w, r, into) }})
		if errors.Is(err, backups.ErrNoSchedule) {
			err = &api.RouteError{Status: http.StatusNotFound, Code: "not_found", Message: err.Error()}
		}
		if errors.Is(err, backups.ErrDisplaced) {
			err = rejected(err.Error() + "; " + backups.DisplacedFix)
		}
		api.Respond(w, value, err)
	})
}

func invalid(err error) error {
	return &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: err.Error()}
}

func rejected(message string) error {
	return &api.RouteError{Status: http.StatusUnprocessableEntity, Code: "rejected", Message: message}
}

// load returns the newest state. Before feature level 3 it is empty.
func (s *Service) load(ctx context.Context) (version, error) {
	switch table := s.cfg.Engine.Table(); {
	case table == nil:
		return version{}, directory.NoCluster()
	case !feature.ScheduledBackups.InUse(table):
		return version{ScheduleState: &backups.ScheduleState{}}, nil
	}
	return catalog{s.cfg.Engine}.load(ctx)
}

// show asks the ring owner, which knows the progress. That also tells it about a change.
func (s *Service) show(ctx context.Context, r request) (*backups.View, error) {
	table := s.cfg.Engine.Table()
	owner := ring.MemberByID(table, ownerOf(s.cfg.Engine.Route()))
	if owner != nil && owner.GetNodeId() != s.cfg.Self.GetNodeId() && feature.ScheduledBackups.InUse(table) {
		asking, cancel := context.WithTimeout(ctx, ownerTimeout)
		defer cancel()
		if v := (&backups.View{}); s.nodes.ask(asking, owner, http.MethodGet, ownViewPath, nil, v) == nil {
			return v, nil
		}
	}
	return s.showOwn(ctx, r)
}

func (s *Service) showOwn(ctx context.Context, _ request) (*backups.View, error) {
	v, err := s.load(ctx)
	if err != nil {
		return nil, err
	}
	if w := s.ownWriter(); w != nil {
		w.learn(v)
		return w.view(), nil
	}
	return s.viewOf(v), nil
}

// viewOf describes a state without the ring owner.
func (s *Service) viewOf(v version) *backups.View {
	now := time.Now().UTC()
	view := v.View(now, backups.Join)
	view.Archive = v.ArchiveView(chainState(s.cfg.Engine.Table(), s.archived.Load(), v.Schedule), now)
	return view
}

// change commits a change and returns the view after it.
func (s *Service) change(ctx context.Context, change func(*backups.ScheduleState) error) (*backups.View, error) {
	committed, err := catalog{s.cfg.Engine}.update(ctx, change)
	if err != nil {
		return nil, err
	}
	v, err := s.show(ctx, request{})
	if err != nil { // the change is committed nevertheless
		v = s.viewOf(committed)
	}
	v.Wanted = committed.Wanted
	return v, nil
}

func (s *Service) set(ctx context.Context, r request) (*backups.View, error) {
	var m backups.SetRequest
	if err := r.decode(&m); err != nil {
		return nil, err
	}
	var err error
	m.Location, err = cleanLocation(m.Location)
	if err != nil {
		return nil, invalid(err)
	}
	if err := errors.Join(m.Complete(time.Now()), backups.CheckRecipients(m.Recipients)); err != nil {
		return nil, invalid(err)
	}
	needs, f := "scheduled backups need", feature.ScheduledBackups
	if m.LogEvery() > 0 {
		needs, f = "the archive (--log-every) needs", feature.Archive
	}
	if err := s.awaitLevel(ctx, needs, f); err != nil {
		return nil, err
	}
	found := s.checkAll(ctx, m.Location)
	if len(found.problems) > 0 && !m.Force {
		return nil, rejected(strings.Join(found.problems, "; ") + ". The schedule is unchanged; fix that, or set it with --force")
	}
	if found.local && m.LogEvery() > 0 {
		return nil, rejected(fmt.Sprintf("the nodes do not share the directory %s, so no restore would find the whole archive. "+
			"The schedule is unchanged; mount one file system there on all nodes, use s3://, or pass --log-every 0", m.Location))
	}
	m.Local = found.local
	v, err := s.change(ctx, func(s *backups.ScheduleState) error {
		s.Set(m.Schedule, time.Now().UTC())
		return nil
	})
	if err != nil {
		return nil, err
	}
	v.Warnings = found.problems
	if len(found.down) > 0 {
		v.Warnings = append(v.Warnings, "the location was not checked on the nodes that are down: "+strings.Join(found.down, ", "))
	}
	if len(found.others) > 0 {
		v.Warnings = append(v.Warnings, fmt.Sprintf("%s has backups of another cluster (%s). They stay, but restores must now name "+
			"a backup instead of the location; give each cluster its own location", m.Location, strings.Join(found.others, ", ")))
	}
	return v, nil
}

// cleanLocation checks a location, and returns it in one spelling.
func cleanLocation(location string) (string, error) {
	location = strings.TrimSpace(location)
	if location == "" {
		return "", errors.New("a schedule needs a location: a directory, or s3://bucket/prefix")
	}
	switch err := backups.Check(location); {
	case err != nil:
		return "", err
	case backups.IsRemote(location):
		return strings.TrimRight(location, "/"), nil
	case !filepath.IsAbs(location):
		return "", fmt.Errorf("the directory %.200q is on the nodes, so its path must be absolute", location)
	}
	return filepath.Clean(location), nil
}

// awaitLevel rejects a schedule while a node may still run a program that would not follow it. A
// new cluster reaches its feature level a moment after it is ready.
func (s *Service) awaitLevel(ctx context.Context, featureNeeds string, f feature.Feature) error {
	ctx, cancel := context.WithTimeout(ctx, levelTimeout)
	defer cancel()
	for {
		switch table := s.cfg.Engine.Table(); {
		case table == nil:
			return directory.NoCluster()
		case f.InUse(table):
			return nil
		case !f.Finalized(table):
			return rejected(fmt.Sprintf(
				"%s feature level %d: once every node runs the new version, run 'ringmaster upgrade finalize'", featureNeeds, f.Level()))
		}
		if sched.Sleep(ctx, 20*time.Millisecond) != nil {
			return &api.RouteError{
				Status: http.StatusServiceUnavailable, Code: apitypes.CodeNotReady,
				Message: fmt.Sprintf("the nodes are preparing their stores for feature level %d; "+
					"retry when all are up, or see 'ringmaster upgrade status'", f.Level()),
			}
		}
	}
}

func (s *Service) delete(ctx context.Context, _ request) (*backups.View, error) {
	return s.changeSchedule(ctx, func(s *backups.ScheduleState) error {
		if s.Schedule == nil {
			return backups.ErrNoSchedule
		}
		s.Delete()
		return nil
	})
}

func (s *Service) runNow(ctx context.Context, _ request) (*backups.View, error) {
	return s.changeSchedule(ctx, (*backups.ScheduleState).Request)
}

// changeSchedule is change for a schedule that must exist.
func (s *Service) changeSchedule(ctx context.Context, change func(*backups.ScheduleState) error) (*backups.View, error) {
	if table := s.cfg.Engine.Table(); table != nil && !feature.ScheduledBackups.InUse(table) {
		return nil, backups.ErrNoSchedule
	}
	return s.change(ctx, change)
}

func (s *Service) checkOwn(ctx context.Context, r request) (checkResponse, error) {
	var m checkRequest
	err := r.decode(&m)
	if err != nil {
		return checkResponse{}, err
	}
	m.Location, err = cleanLocation(m.Location)
	if err != nil {
		return checkResponse{}, invalid(err)
	}
	return s.files.check(ctx, m), nil
}

// sweepOwn takes the garbage from the committed state, so a request cannot name anything to delete.
func (s *Service) sweepOwn(ctx context.Context, _ request) (*sweepReport, error) {
	v, err := s.load(ctx)
	if err != nil {
		return nil, err
	}
	return s.files.sweep(ctx, v.ScheduleState), nil
}
