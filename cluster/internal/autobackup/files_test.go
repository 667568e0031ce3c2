package autobackup

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/storage"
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
		if err := f.probe(t.Context(), dir); (err != nil) != test.refused {
			t.Errorf("with the data on %+v: %v", test.data, err)
		}
	}
}

func TestOperationsThatHangAreLeftBehindAndLimited(t *testing.T) {
	f, timeUp := newFiles("n1", nil), errors.New("the time is up")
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
