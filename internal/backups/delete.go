package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/s3"
)

// parallelRequests limits the requests of one List or Delete.
const parallelRequests = 8

// deletedFirst are the files that Delete removes before the partitions' files, in this order. What
// remains at any moment is then recognized as an incomplete backup.
var deletedFirst = []string{summaryName, ManifestName, SumsName, ManifestName + encryptedSuffix, SumsName + encryptedSuffix}

// Delete deletes one backup, complete or not, and what interrupted writers of its name have left. It
// succeeds if the location has nothing, and fails if it has something else.
func Delete(ctx context.Context, location string) error {
	p, bucket, done, err := connect(location)
	if err != nil {
		return err
	}
	defer done()
	s, err := scan(ctx, p, bucket)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	default:
		s.close()
		if !s.isBackup() && !temporary.MatchString(p.name()) && (s.foreign != nil || s.packed || len(s.files) > 0) {
			return fmt.Errorf("%s is not a backup", p)
		}
	}
	if !p.remote() {
		return deleteOnDisk(p.path)
	}
	claims, err := claimsOf(ctx, p, bucket)
	if err != nil {
		return err
	}
	for _, c := range claims {
		if err := bucket.Remove(ctx, c.Key); err != nil {
			return err
		}
	}
	if s != nil && s.packed {
		return bucket.Remove(ctx, p.key)
	}
	return deleteObjects(ctx, p, bucket)
}

func deleteOnDisk(path string) error {
	siblings, _ := os.ReadDir(filepath.Dir(path)) // the parent need not be readable
	for _, e := range siblings {
		if match := temporary.FindStringSubmatch(e.Name()); match != nil && match[1] == filepath.Base(path) {
			if err := deletePath(filepath.Join(filepath.Dir(path), e.Name())); err != nil {
				return err
			}
		}
	}
	return deletePath(path)
}

func deletePath(path string) error {
	// A link to a backup is deleted, not the backup.
	info, err := os.Lstat(path)
	if err != nil {
		return ignoreMissing(err)
	}
	if info.IsDir() {
		entries, err := os.ReadDir(path)
		if err != nil {
			return ignoreMissing(err)
		}
		names := slices.Clone(deletedFirst)
		hasOthers := slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
			return !isFileName(e.Name()) && (e.IsDir() || !isClutter(e.Name()))
		})
		for _, e := range entries {
			if isFileName(e.Name()) || !hasOthers {
				names = append(names, e.Name())
			}
		}
		for _, name := range names {
			if err := ignoreMissing(files.Remove(filepath.Join(path, name))); err != nil {
				return err
			}
		}
		if hasOthers {
			return nil // the directory keeps its other files
		}
	}
	return ignoreMissing(files.Remove(path))
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// deleteObjects deletes the files and the uploads of a backup in a store.
func deleteObjects(ctx context.Context, p place, bucket *s3.Bucket) error {
	s, err := scan(ctx, p, bucket)
	if errors.Is(err, fs.ErrNotExist) {
		return abortUploads(ctx, p, bucket)
	} else if err != nil {
		return err
	}
	for _, name := range deletedFirst {
		if !s.has(name) {
			continue
		}
		if err := bucket.Remove(ctx, p.prefix()+name); err != nil {
			return err
		}
		delete(s.files, name)
	}
	if err := abortUploads(ctx, p, bucket); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelRequests)
	for name := range s.files {
		group.Go(func() error { return bucket.Remove(ctx, p.prefix()+name) })
	}
	return group.Wait()
}

func abortUploads(ctx context.Context, p place, bucket *s3.Bucket) error {
	pending, err := bucket.ListPending(ctx, p.prefix())
	if err != nil {
		return err
	}
	for _, upload := range pending {
		if isFileName(strings.TrimPrefix(upload.Key, p.prefix())) {
			if err := bucket.Abort(ctx, upload); err != nil {
				return err
			}
		}
	}
	return nil
}
