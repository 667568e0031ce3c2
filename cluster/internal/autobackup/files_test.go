package autobackup

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/machine"
)

func TestBackupsLeaveTheLastSpaceToTheData(t *testing.T) {
	dir := t.TempDir()
	disk, err := machine.FileSystemOf(dir)
	if err != nil {
		t.Skip(err)
	}
	for _, test := range []struct {
		data    storage.Space
		refused bool
	}{
		{storage.Space{Total: disk.Size}, false},
		{storage.Space{Total: disk.Size, Low: true}, true},
		{storage.Space{Total: disk.Size / 2, Low: true}, false}, // another disk
	} {
		f := newFiles("n1", func() storage.Space { return test.data })
		if _, err := f.probe(t.Context(), dir); (err != nil) != test.refused {
			t.Errorf("with the data on %+v: %v", test.data, err)
		}
	}
}

func TestOperationsThatHangAreLeftBehindAndLimited(t *testing.T) {
	f := newFiles("n1", nil)
	timeUp := errors.New("the time is up")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(timeUp)
	hang := func() (any, error) { <-t.Context().Done(); return nil, nil }
	for range detachedMax {
		if _, err := detach(ctx, f, hang); !errors.Is(err, timeUp) {
			t.Fatalf("got %v, want %v", err, timeUp)
		}
	}
	if _, err := detach(t.Context(), f, hang); err == nil || !strings.Contains(err.Error(), "have not returned") {
		t.Errorf("beyond the limit: %v", err)
	}
}

func TestArchiverThatHangsLeavesSlotsForBackups(t *testing.T) {
	s := New(&Config{Space: func() storage.Space { return storage.Space{} }})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range detachedMax {
		detach(ctx, s.archiverFiles, func() (any, error) { return <-t.Context().Done(), nil })
	}
	if _, err := s.files.probe(t.Context(), t.TempDir()); err != nil {
		t.Error(err)
	}
}

func TestProbeWithCredentialsForOnePrefix(t *testing.T) {
	s := s3test.Start(t)
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		q := r.URL.Query()
		return q.Has("prefix") && !strings.HasPrefix(q.Get("prefix"), "shop/") && s3test.Reject(403, "AccessDenied")(w, r)
	})
	if _, err := tryLocation(t.Context(), s.Location("shop")); err != nil {
		t.Error(err)
	}
}

func TestAdviceNamesTheLeftoverOfAProbe(t *testing.T) {
	s := s3test.Start(t)
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodDelete && s3test.Reject(403, "AccessDenied")(w, r)
	})
	_, problem := tryLocation(t.Context(), s.Location("shop"))
	left, err := backups.List(t.Context(), s.Location("shop"))
	if err != nil || len(left) != 1 || problem == nil || !strings.Contains(problem.Error(), "backup delete "+left[0].Location+"'") {
		t.Errorf("the probe says %v, and the store has %v, %v", problem, left, err)
	}
}
