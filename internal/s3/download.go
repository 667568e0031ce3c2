package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// Read returns length bytes of an object from offset on. The reader continues after a broken
// connection, and fails if the object was replaced since it was listed.
func (b *Bucket) Read(ctx context.Context, o Object, offset, length int64) io.ReadCloser {
	return &download{ctx: ctx, bucket: b, object: o, at: offset, end: offset + length}
}

type download struct {
	ctx     context.Context
	bucket  *Bucket
	object  Object
	at, end int64
	// body is nil before the first request and after a failed one.
	body io.ReadCloser
}

func (d *download) Read(p []byte) (n int, err error) {
	if d.at >= d.end {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), d.end-d.at)]
	err = d.bucket.retry(d.ctx, "read "+d.bucket.url(d.object.Key), func() (err error) {
		if d.body == nil {
			if err := d.request(); err != nil {
				return err
			}
		}
		n, err = d.body.Read(p)
		if err == nil {
			return nil
		}
		_ = d.Close() // the read has failed or ended
		switch {
		case n > 0:
			return nil
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		}
		return err
	})
	d.at += int64(n)
	return n, err
}

// request asks for the remaining bytes.
func (d *download) request() error {
	var options minio.GetObjectOptions
	if d.object.etag != "" {
		options.Set("If-Match", `"`+d.object.etag+`"`)
	}
	if d.at > 0 || d.end < d.object.Size {
		options.Set("Range", fmt.Sprintf("bytes=%d-%d", d.at, d.end-1))
	}
	body, info, _, err := d.bucket.client.Load().GetObject(d.ctx, d.bucket.name, d.object.Key, options)
	if err != nil {
		return err
	}
	// Some stores ignore If-Match.
	if (info.Size >= 0 && info.Size != d.end-d.at) || (d.object.etag != "" && info.ETag != d.object.etag) {
		body.Close()
		return minio.ErrorResponse{StatusCode: http.StatusPreconditionFailed, Code: minio.PreconditionFailed}
	}
	d.body = body
	return nil
}

func (d *download) Close() error {
	if d.body != nil {
		d.body.Close()
		d.body = nil
	}
	return nil
}
