// Package seaweedfs configures SeaweedFS as an S3-compatible store on loopback, for tests and benchmarks. The script
// .ci/weed installs its program.
package seaweedfs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Server describes a store.
type Server struct {
	// Dir is an empty directory, in which the program must run.
	Dir string
	// Port is the first of eight ports, and serves S3.
	Port        int
	Key, Secret string
}

// Address returns the host and port of the S3 API.
func (s Server) Address() string { return fmt.Sprint("127.0.0.1:", s.Port) }

// Prepare writes the configuration, and returns the program's arguments and environment.
func (s Server) Prepare() (args, env []string, err error) {
	args = []string{
		"server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64",
		"-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0",
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, s.Port+2*i), fmt.Sprintf("-%s.port.grpc=%d", part, s.Port+2*i+1))
	}
	config := fmt.Appendf(nil, `{"identities": [{"name": "test", "credentials": [{"accessKey": `+
		`%q, "secretKey": %q}], "actions": ["Admin", "Read", "List", "Write"]}]}`, s.Key, s.Secret)
	return args, []string{"HOME=" + s.Dir, "TMPDIR=" + s.Dir}, os.WriteFile(filepath.Join(s.Dir, "s3.json"), config, 0o600)
}

// MakeBucket creates a bucket unless it exists. It fails until the store serves.
func (s Server) MakeBucket(ctx context.Context, name string) error {
	client, err := minio.New(s.Address(), &minio.Options{
		Creds: credentials.NewStaticV4(s.Key, s.Secret, ""), Region: "us-east-1", MaxRetries: 1,
	})
	if err != nil {
		return err
	}
	if exists, err := client.BucketExists(ctx, name); err != nil || exists {
		return err
	}
	return client.MakeBucket(ctx, name, minio.MakeBucketOptions{})
}
