package backups

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/seaweedfs"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/s3"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var weed = flag.String("weed", "", "the program of SeaweedFS; 'make s3' sets it")

// startSeaweedFS starts a store with one bucket on loopback, and points this process at it.
func startSeaweedFS(t *testing.T) {
	port, release, err := machine.ClaimPorts(t.Context())
	check(t, err)
	t.Cleanup(release)
	store := seaweedfs.Server{Dir: t.TempDir(), Port: port}
	s3test.Setenv(t, s3test.Env("http://"+store.Address()))
	t.Setenv("AWS_MAX_ATTEMPTS", "")
	store.Key = os.Getenv("AWS_ACCESS_KEY_ID")
	store.Secret = os.Getenv("AWS_SECRET_ACCESS_KEY")
	args, env, err := store.Prepare()
	check(t, err)
	var output strings.Builder
	server := exec.Command(*weed, args...)
	server.Dir = store.Dir
	server.Env = env
	server.Stdout = &output
	server.Stderr = &output
	check(t, server.Start())
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	ended := make(chan struct{})
	go func() {
		server.Wait()
		cancel()
		close(ended)
	}()
	t.Cleanup(func() {
		server.Process.Kill()
		<-ended
		if t.Failed() {
			t.Log(output.String())
		}
	})

	for {
		store.MakeBucket(ctx, s3test.Bucket) // the probe fails if this never succeeds
		err = Probe(ctx, "s3://"+s3test.Bucket)
		if err == nil {
			return
		}
		if sched.Sleep(ctx, 100*time.Millisecond) != nil {
			t.Fatalf("SeaweedFS does not serve: %v", err)
		}
	}
}

// TestSeaweedFS repeats the main tests with a real store, which also checks signatures.
func TestSeaweedFS(t *testing.T) {
	if *weed == "" {
		t.Skip("needs SeaweedFS: use 'make s3'")
	}
	startSeaweedFS(t)
	t.Log("SeaweedFS serves")
	root := "s3://" + s3test.Bucket
	lifeCycle(t, root+"/prod/shop")
	for i := range 5 {
		raceForName(t, fmt.Sprint(root, "/race/", i))
	}

	folderLifeCycle(t, root+"/prod/archive")

	large := make([]byte, 2*s3.PartBytes+1000)
	rand.NewChaCha8([32]byte{}).Read(large)
	write(t, root+"/parts/large", 1, string(large), s3test.Recipient)
	wantContent(t, root+"/parts/large", string(large), s3test.Identity)

	bucket, err := s3.Open(s3test.Bucket)
	check(t, err)
	defer bucket.Close()
	wantPending := func(want int) {
		t.Helper()
		if pending, err := bucket.ListPending(t.Context(), "parts/"); err != nil || len(pending) != want {
			t.Errorf("pending uploads: %v, %v; want %d", pending, err, want)
		}
	}
	interruptUpload(t, root+"/parts/killed")
	wantPending(1)
	wantStates(t, root+"/parts", "killed:incomplete large:complete")
	check(t, Delete(t.Context(), root+"/parts/killed"))
	wantPending(0)
	wantStates(t, root+"/parts", "large:complete")

	wantError(t, Probe(t.Context(), "s3://missing"), "has no bucket")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	wantError(t, Probe(t.Context(), root), "rejects the secret key")
	t.Setenv("AWS_ACCESS_KEY_ID", "wrong")
	wantError(t, Probe(t.Context(), root), "does not know the access key")
}
