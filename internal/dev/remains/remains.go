// Package remains searches the files of a store for data that should be gone. It is for tests.
//
// Raw bytes are not enough: tables share the prefixes of their keys, and logs and manifests split their
// records into blocks. So it also decodes each file, with every version of a key and every tombstone.
package remains

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Find returns the paths of the files in and below dir that have one of the markers, sorted. Nothing may write
// tables there meanwhile. A nil fsys is the real file system.
func Find(fsys vfs.FS, dir string, markers ...string) (paths []string, err error) {
	if fsys == nil {
		fsys = vfs.Default
	}
	m := markerSet(markers)
	names, err := fsys.List(dir)
	slices.Sort(names)
	for _, name := range names {
		path := fsys.PathJoin(dir, name)
		info, failed := fsys.Stat(path)
		var found []string
		switch {
		case failed != nil:
		case info.IsDir():
			found, failed = Find(fsys, path, markers...)
		case m.in([]byte(name)):
			found = []string{path}
		default:
			var has bool
			has, failed = fileHas(fsys, path, m)
			if has {
				found = []string{path}
			}
		}
		paths = append(paths, found...)
		if failed != nil && !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, fmt.Errorf("%s: %w", path, failed))
		}
	}
	return paths, err
}

type markerSet []string

// in reports whether data has one of the markers.
func (m markerSet) in(data []byte) bool {
	return slices.ContainsFunc(m, func(marker string) bool { return bytes.Contains(data, []byte(marker)) })
}

func fileHas(fsys vfs.FS, path string, m markerSet) (bool, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return false, err
	}
	data, err := io.ReadAll(f)
	err = errors.Join(err, f.Close())
	if err != nil || m.in(data) {
		return err == nil, err
	}
	name := fsys.PathBase(path)
	digits, isLog := strings.CutSuffix(name, ".log")
	switch number, _ := strconv.ParseUint(digits, 10, 64); {
	case strings.HasSuffix(name, ".sst"):
		return tableHas(data, m)
	case isLog || strings.HasPrefix(name, "MANIFEST-"):
		return recordsHave(newReader(record.NewReader, data, number), m), nil
	}
	return false, nil
}

// newReader converts a log's number to a type that Pebble does not export.
func newReader[N ~uint64](open func(io.Reader, N) *record.Reader, data []byte, number uint64) *record.Reader {
	return open(bytes.NewReader(data), N(number))
}

// recordsHave reads up to the first invalid record, which is where a log ends.
func recordsHave(records *record.Reader, m markerSet) bool {
	for {
		r, err := records.Next()
		if err != nil {
			return false
		}
		if data, _ := io.ReadAll(r); m.in(data) {
			return true
		}
	}
}

func tableHas(data []byte, m markerSet) (has bool, err error) {
	table, err := sstable.NewMemReader(data, sstable.ReaderOptions{})
	if err != nil {
		return false, err
	}
	defer func() { _ = table.Close() }() // it was only read
	points, err := table.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return false, err
	}
	for kv := points.First(); kv != nil && !has && err == nil; kv = points.Next() {
		var value []byte
		value, _, err = kv.Value(nil)
		has = m.in(kv.K.UserKey) || m.in(value)
	}
	err = errors.Join(err, points.Close())
	if has || err != nil {
		return has, err
	}
	ranges, err := table.NewRawRangeDelIter(context.Background(), sstable.NoFragmentTransforms, sstable.NoReadEnv)
	if err != nil || ranges == nil {
		return false, err
	}
	defer ranges.Close()
	span, err := ranges.First()
	for ; span != nil && !has; span, err = ranges.Next() {
		has = m.in(span.Start) || m.in(span.End)
	}
	return has, err
}
