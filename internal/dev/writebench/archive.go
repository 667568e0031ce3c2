//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/seaweedfs"
)

const (
	// logEvery is the interval of segments. A measurement should last a multiple of it.
	logEvery = 5 * time.Second
	bucket   = "backups"
)

// These systems have an encrypted backup schedule in a SeaweedFS that shares the processors with the nodes. They differ
// only in the archive.
var (
	archivingRingmaster = &system{name: "Ringmaster", check: checkArchive, start: func(ctx context.Context, o options, c *cluster) error {
		return startScheduled(ctx, o, c, logEvery)
	}}
	scheduledRingmaster = &system{name: "Ringmaster", start: func(ctx context.Context, o options, c *cluster) error {
		return startScheduled(ctx, o, c, 0)
	}}
)

func startScheduled(ctx context.Context, o options, c *cluster, segments time.Duration) error {
	if o.duration%logEvery != 0 {
		return fmt.Errorf("-duration must be a multiple of %v, the interval of segments", logEvery)
	}
	// The nodes have the ports of the first three purposes.
	store := seaweedfs.Server{Dir: filepath.Join(c.dir, "store"), Port: c.firstPort + 3*nodeCount, Key: "bench", Secret: "bench-secret"}
	c.env = []string{
		"AWS_ENDPOINT_URL=http://" + store.Address(), "AWS_REGION=us-east-1", "AWS_CONFIG_FILE=" + os.DevNull,
		"AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull, "AWS_ACCESS_KEY_ID=" + store.Key, "AWS_SECRET_ACCESS_KEY=" + store.Secret,
	}
	if err := startRingmaster(ctx, o, c); err != nil {
		return err
	}
	if err := startStore(ctx, o, c, store); err != nil {
		return err
	}
	_, recipient, err := backups.NewKey()
	if err != nil {
		return err
	}
	schedule, err := json.Marshal(backups.Schedule{
		Location: "s3://" + bucket, Cron: "@yearly", Recipients: []string{recipient}, LogEveryMillis: segments.Milliseconds(),
	})
	if err != nil {
		return err
	}
	err = c.await(ctx, func(context.Context) error { // the store may need longer than one attempt may take
		_, err := fetch(ctx, "http://"+c.addresses[0]+backups.SchedulePath, string(schedule))
		return err
	})
	if err != nil {
		return err
	}
	return c.await(ctx, func(ctx context.Context) error {
		v, err := backupView(ctx, c)
		if err == nil && v.LastGood == nil {
			return fmt.Errorf("no backup yet; failures: %v", v.Failures)
		}
		return err
	})
}

func backupView(ctx context.Context, c *cluster) (v backups.View, err error) {
	body, err := fetch(ctx, "http://"+c.addresses[0]+backups.Path, "")
	if err == nil {
		err = json.Unmarshal(body, &v)
	}
	return v, err
}

func startStore(ctx context.Context, o options, c *cluster, store seaweedfs.Server) error {
	if err := os.Mkdir(store.Dir, 0o700); err != nil {
		return err
	}
	args, env, err := store.Prepare()
	if err != nil {
		return err
	}
	args = append(args, "-volume.max=1024") // large values fill gigabytes
	cmd := exec.Command(o.weed, args...)    //nolint:noctx // the cluster stops its servers
	cmd.Dir, cmd.Env = store.Dir, env
	if err := c.start("weed", cmd); err != nil {
		return fmt.Errorf("%w; pass -weed $(.ci/weed)", err)
	}
	return c.await(ctx, func(ctx context.Context) error { return store.MakeBucket(ctx, bucket) })
}

// checkArchive fails unless the archive keeps up. One that falls behind would cost less.
func checkArchive(ctx context.Context, c *cluster) error {
	v, err := backupView(ctx, c)
	if err != nil {
		return err
	}
	if a := v.Archive; a == nil || len(a.Gaps) > 0 || time.Since(a.RecoveryPoint) > 2*logEvery {
		return fmt.Errorf("the archive is not current: %+v", a)
	}
	return nil
}
