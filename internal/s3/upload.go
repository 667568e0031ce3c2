package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/minio/minio-go/v7"
)

const (
	// PartBytes is the size of the first parts of an upload: the least that S3 allows.
	PartBytes = 5 << 20
	// partsMax is S3's limit. Unless their size is set, parts double in size after every
	// partsPerSize, so an object may have 302 GiB.
	partsMax, partsPerSize = 10_000, 2000
	// smallBytes is the size up to which a buffer grows in steps.
	smallBytes = 256 << 10
)

// partSize returns the size of the part with an index from 0.
func (s *settings) partSize(index int) int {
	return cmp.Or(s.partBytes, PartBytes<<(index/partsPerSize))
}

// Put writes a small object.
func (b *Bucket) Put(ctx context.Context, key string, content []byte) error {
	md5Sum, sha256Sum := checksums(content)
	return b.retry(ctx, "write "+b.url(key), func() error {
		_, err := b.client.Load().PutObject(ctx, b.name, key, bytes.NewReader(content), int64(len(content)), md5Sum, sha256Sum,
			// That is, not in signed chunks.
			minio.PutObjectOptions{ServerSideEncryption: b.settings.encryption, DisableContentSha256: true})
		return err
	})
}

// checksums returns the sums with which the store checks a body. Buckets with object lock require
// the MD5.
func checksums(content []byte) (md5Base64, sha256Hex string) {
	m := md5.Sum(content)
	s := sha256.Sum256(content)
	return base64.StdEncoding.EncodeToString(m[:]), hex.EncodeToString(s[:])
}

// Upload writes an object of unknown size. The object appears when Complete succeeds. The parts of
// an upload that is never completed remain until [Bucket.Abort].
type Upload struct {
	ctx    context.Context
	bucket *Bucket
	key    string
	buffer []byte
	size   int64
	// id is empty while the object fits into one part.
	id    string
	parts []minio.CompletePart
}

// Upload begins an object without sending a request.
func (b *Bucket) Upload(ctx context.Context, key string) *Upload {
	return &Upload{ctx: ctx, bucket: b, key: key}
}

// Write implements io.Writer.
func (u *Upload) Write(p []byte) (int, error) {
	for done := 0; done < len(p); {
		size := u.bucket.settings.partSize(len(u.parts))
		n := min(len(p)-done, size-len(u.buffer))
		if len(u.buffer)+n > smallBytes {
			u.buffer = slices.Grow(u.buffer, size-len(u.buffer))
		}
		u.buffer = append(u.buffer, p[done:done+n]...)
		done, u.size = done+n, u.size+int64(n)
		if len(u.buffer) == size {
			if err := u.sendPart(); err != nil {
				return done, err
			}
		}
	}
	return len(p), nil
}

func (u *Upload) sendPart() error {
	b := u.bucket
	what := "write " + u.bucket.url(u.key)
	if len(u.parts) == partsMax {
		return &Error{text: fmt.Sprintf("cannot %s: it has more than %d GiB; set %s to a size at which %d parts hold it",
			what, (u.size-int64(len(u.buffer)))>>30, partVariable, partsMax)}
	}
	md5Sum, sha256Sum := checksums(u.buffer)
	return b.retry(u.ctx, what, func() (err error) {
		if u.id == "" {
			options := minio.PutObjectOptions{ServerSideEncryption: b.settings.encryption}
			u.id, err = b.client.Load().NewMultipartUpload(u.ctx, b.name, u.key, options)
			if err != nil {
				return err
			}
		}
		number := len(u.parts) + 1
		part, err := b.client.Load().PutObjectPart(u.ctx, b.name, u.key, u.id, number, bytes.NewReader(u.buffer), int64(len(u.buffer)),
			minio.PutObjectPartOptions{Md5Base64: md5Sum, Sha256Hex: sha256Sum, DisableContentSha256: true})
		if err != nil {
			return err
		}
		u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
		u.buffer = u.buffer[:0]
		return nil
	})
}

// Complete sends the remaining bytes and creates the object.
func (u *Upload) Complete() error {
	b := u.bucket
	if u.id == "" {
		return b.Put(u.ctx, u.key, u.buffer)
	}
	if len(u.buffer) > 0 {
		if err := u.sendPart(); err != nil {
			return err
		}
	}
	attempts := 0
	err := b.retry(u.ctx, "write "+b.url(u.key), func() error {
		attempts++
		_, err := b.client.Load().CompleteMultipartUpload(u.ctx, b.name, u.key, u.id, u.parts, minio.PutObjectOptions{})
		return err
	})
	if e, ok := errors.AsType[*Error](err); ok && e.Cause == Gone && attempts > 1 {
		// An earlier attempt may have succeeded, and its response was lost.
		objects, _, _ := b.List(u.ctx, u.key)
		if slices.ContainsFunc(objects, func(o Object) bool { return o.Key == u.key && o.Size == u.size }) {
			return nil
		}
	}
	return err
}
