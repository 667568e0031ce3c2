package cli

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// ArchiveLocation returns where a running cluster archives its log. It is the default of --from.
func ArchiveLocation(ctx context.Context, nodes *nodeapi.Client) (string, error) {
	view, err := nodeapi.Get[backups.View](ctx, nodes, backups.Path)
	switch {
	case err != nil:
		return "", fmt.Errorf("read the backup schedule: %w\n  or name the location of the archive with --from", err)
	case view.Schedule.LogEvery() == 0:
		return "", exit.Errorf(exit.NotFound, "the cluster does not archive its log; name the location of an earlier archive with --from\n"+
			"  to archive from now on: ringmaster backup schedule set LOCATION --every 24h --log-every 5s")
	}
	return view.Schedule.Location, nil
}

// OpenOwnArchive opens the archive of a running cluster, and refuses that of another one. An empty location means
// [ArchiveLocation]. The caller closes the archive.
func (s *BackupSource) OpenOwnArchive(ctx context.Context, nodes *nodeapi.Client, location string) (*pointintime.Archive, error) {
	status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
	if err != nil {
		return nil, err
	}
	if status.ClusterID == "" {
		return nil, exit.Errorf(exit.Unavailable, "%s has not joined a cluster yet", status.Name)
	}
	if location == "" {
		location, err = ArchiveLocation(ctx, nodes)
		if err != nil {
			return nil, err
		}
	}
	s.Cluster = status.ClusterID
	archive, err := s.OpenArchive(ctx, location)
	if err == nil && archive.ClusterID() != status.ClusterID { // the location names one backup, which chooses the cluster
		archive.Close()
		return nil, exit.Errorf(exit.Usage, "%s belongs to another cluster, %s; this one is %s",
			location, term.Printable(archive.ClusterID()), status.ClusterID)
	}
	return archive, err
}
