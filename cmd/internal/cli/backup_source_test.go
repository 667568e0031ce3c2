package cli

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/backups"
)

func TestNoChoiceBetweenClusters(t *testing.T) {
	_, err := newestComplete(nil, "b", []backups.Entry{
		{Location: "b/4", State: backups.Incomplete},
		{Location: "b/3", Cluster: "staging", State: backups.Complete},
		{Location: "b/2", Cluster: "production", State: backups.Complete},
		{Location: "b/1", Cluster: "production", State: backups.Complete},
	})
	if err == nil {
		t.Fatal("a backup was chosen")
	}
	for text, want := range map[string]bool{"backups of 2 clusters": true, "b/3": true, "b/2": true, "b/1": false, "b/4": false} {
		if strings.Contains(err.Error(), text) != want {
			t.Errorf("the error has %q: %v, want %v\n%v", text, !want, want, err)
		}
	}
}
