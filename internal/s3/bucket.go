// Package s3 reads and writes the objects of one bucket in an S3-compatible store. It takes the
// endpoint and the credentials from the variables and files that AWS's tools use.
//
// It guarantees:
//
//  1. Every operation ends. A request without progress is canceled, and retries are limited.
//  2. An upload holds one part in memory, and a download none.
//  3. A failure of the store is an [*Error] that names its cause.
package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// stallMax limits the time in which a request makes no progress. Retries begin for twice as
	// long, so an operation fails within a minute of its last progress.
	stallMax = 20 * time.Second
	// firstAttempts limits the attempts until the store has answered once: a wrong endpoint is
	// more likely than an outage then.
	firstAttempts = 3
)

// Bucket is a connection to a bucket. It is safe for concurrent use.
type Bucket struct {
	name     string
	settings *settings
	keys     *credentials.Credentials
	// client is replaced when the store names the bucket's region.
	client    atomic.Pointer[minio.Core]
	transport *http.Transport
	// answered is set once a request has succeeded.
	answered atomic.Bool
}

// CheckBucket returns an error if name is not a valid bucket name.
func CheckBucket(name string) error {
	if err := s3utils.CheckValidBucketName(name); err != nil || strings.Contains(name, ":") {
		return fmt.Errorf("%.80q is not the name of a bucket; the address of the store belongs in AWS_ENDPOINT_URL", name)
	}
	return nil
}

// Open returns a bucket without sending a request. The caller closes it.
func Open(name string) (*Bucket, error) { return open(name, stallMax) }

func open(name string, stall time.Duration) (*Bucket, error) {
	s, err := readSettings()
	if err != nil {
		return nil, &Error{Cause: Misconfigured, text: err.Error()}
	}
	s.stall = stall
	if path.Base(s.endpoint.Path) == name {
		text := fmt.Sprintf("invalid AWS_ENDPOINT_URL: %s ends with the bucket; remove /%s", s.endpoint, name)
		return nil, &Error{Cause: Misconfigured, text: text}
	}
	b := &Bucket{name: name, settings: s, transport: s.transport()}
	b.keys = credentials.New(s.credentials(b.transport))
	if err := b.useRegion(s.region); err != nil {
		return nil, &Error{Cause: Misconfigured, text: fmt.Sprintf("invalid endpoint %s: %v", s.endpoint, err)}
	}
	return b, nil
}

// useRegion creates the client. Without a region, the client asks the store for the bucket's location.
func (b *Bucket) useRegion(region string) error {
	s := b.settings
	transport := &reroute{next: &watchdog{next: b.transport, stall: s.stall}, endpoint: s.endpoint, keys: b.keys}
	client, err := minio.NewCore(s.endpoint.Host, &minio.Options{
		Creds: b.keys, Secure: s.endpoint.Scheme == "https", Region: region, BucketLookup: s.lookup, Transport: transport, MaxRetries: 1,
	})
	if err == nil {
		client.SetS3EnableDualstack(s.dualStack)
		b.client.Store(client)
	}
	return err
}

// regionIn returns the region to try after an error, or "". The credentials or the store may not
// allow the question for the bucket's location, but a request for the wrong region gets the right one.
func (b *Bucket) regionIn(err error) string {
	switch r, _ := errors.AsType[minio.ErrorResponse](err); {
	case b.settings.region != "" || !regionName.MatchString(r.Region):
	case r.Code == minio.AuthorizationHeaderMalformed || r.Code == minio.InvalidRegion || r.StatusCode/100 == 3:
		return r.Region
	case (r.StatusCode == http.StatusNotImplemented || r.StatusCode == http.StatusMethodNotAllowed) && !b.answered.Load():
		return "us-east-1"
	}
	return ""
}

// Close closes the idle connections.
func (b *Bucket) Close() { b.transport.CloseIdleConnections() }

// retry calls request until it succeeds, or another attempt is pointless. The request must be
// idempotent. what names it in errors.
func (b *Bucket) retry(ctx context.Context, what string, request func() error) error {
	deadline := time.Now().Add(2 * b.settings.stall)
	for attempt := 1; ; attempt++ {
		err := request()
		for range 2 { // a guess, and then the store's answer
			if region := b.regionIn(err); region != "" && b.useRegion(region) == nil {
				err = request()
			}
		}
		if err == nil {
			b.answered.Store(true)
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		e := b.explain(what, err)
		most := b.settings.attempts
		if most == 0 && !b.answered.Load() {
			most = firstAttempts
		}
		pause := backoff.Delay(100*time.Millisecond, min(3200*time.Millisecond, b.settings.stall/10), attempt-1)
		if !e.transient || attempt == most || time.Now().Add(pause).After(deadline) {
			return e
		}
		if err := sched.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// Object describes an object.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
	// etag identifies the content, so that a download never continues in another object.
	etag string
}

// List returns the objects whose keys begin with prefix and have no slash after it. folders has
// the other keys up to that slash.
func (b *Bucket) List(ctx context.Context, prefix string) (objects []Object, folders []string, err error) {
	err = b.retry(ctx, "list "+b.url(prefix), func() error {
		objects, folders = nil, nil
		for o := range b.client.Load().ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
			switch {
			case o.Err != nil:
				return o.Err
			case o.Key == prefix && strings.HasSuffix(o.Key, "/"): // the empty object of a folder
			case strings.HasSuffix(o.Key, "/"):
				folders = append(folders, strings.TrimSuffix(o.Key, "/"))
			default:
				objects = append(objects, Object{Key: o.Key, Size: o.Size, Modified: o.LastModified, etag: o.ETag})
			}
		}
		return ctx.Err() // the iterator ends without an error if it is canceled
	})
	return objects, folders, err
}

// Remove deletes an object if it exists.
func (b *Bucket) Remove(ctx context.Context, key string) error {
	return b.retry(ctx, "delete "+b.url(key), func() error {
		return ignore(b.client.Load().RemoveObject(ctx, b.name, key, minio.RemoveObjectOptions{}), minio.NoSuchKey)
	})
}

// Pending is a multipart upload that was neither completed nor aborted. Its parts take space.
type Pending struct {
	Key   string
	Begun time.Time
	id    string
}

// ListPending returns the pending uploads whose keys begin with prefix. It returns none if the
// store or the credentials do not allow listing them.
func (b *Bucket) ListPending(ctx context.Context, prefix string) ([]Pending, error) {
	var list []Pending
	var page minio.ListMultipartUploadsResult
	for more := true; more; more = page.IsTruncated && len(page.Uploads) > 0 {
		key, id := page.NextKeyMarker, page.NextUploadIDMarker
		err := b.retry(ctx, "list the uploads in "+b.url(prefix), func() (err error) {
			page, err = b.client.Load().ListMultipartUploads(ctx, b.name, prefix, key, id, "", 1000)
			return ignore(err, minio.AccessDenied, minio.NotImplemented, minio.NoSuchUpload)
		})
		if err != nil {
			return nil, err
		}
		for _, u := range page.Uploads {
			if strings.HasPrefix(u.Key, prefix) {
				list = append(list, Pending{Key: u.Key, Begun: u.Initiated, id: u.UploadID})
			}
		}
	}
	return list, nil
}

// Abort deletes the parts of an upload if it exists.
func (b *Bucket) Abort(ctx context.Context, p Pending) error {
	return b.retry(ctx, "abort the upload of "+b.url(p.Key), func() error {
		return ignore(b.client.Load().AbortMultipartUpload(ctx, b.name, p.Key, p.id), minio.NoSuchUpload)
	})
}

func (b *Bucket) url(key string) string { return "s3://" + b.name + "/" + key }

// ignore returns nil if err is a response with one of the codes.
func ignore(err error, codes ...string) error {
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok && slices.Contains(codes, response.Code) {
		return nil
	}
	return err
}
