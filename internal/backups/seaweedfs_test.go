package backups

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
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
	address := fmt.Sprint("127.0.0.1:", port)
	s3test.Setenv(t, s3test.Env("http://"+address))
	t.Setenv("AWS_MAX_ATTEMPTS", "")
	key, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")

	dir := t.TempDir()
	config := fmt.Appendf(nil, `{"identities": [{"name": "test", "credentials": [{"accessKey": `+
		`%q, "secretKey": %q}], "actions": ["Admin", "Read", "List", "Write"]}]}`, key, secret)
	check(t, os.WriteFile(filepath.Join(dir, "s3.json"), config, 0o600))
	args := []string{
		"server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64",
		"-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0",
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, port+2*i), fmt.Sprintf("-%s.port.grpc=%d", part, port+2*i+1))
	}
	var output strings.Builder
	server := exec.Command(*weed, args...)
	server.Dir, server.Env, server.Stdout, server.Stderr = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}, &output, &output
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

	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(key, secret, ""), Region: "us-east-1", MaxRetries: 1})
	check(t, err)
	for {
		client.MakeBucket(ctx, s3test.Bucket, minio.MakeBucketOptions{}) // the probe fails if this never succeeds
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
