package archive

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// FolderName is the folder with the archive, beside the backups of a location.
const FolderName = "archive"

// Store holds the archive of one location; see backups.Folder.
type Store interface {
	Put(ctx context.Context, key string, content []byte) error
	List(ctx context.Context, folder string) (files []backups.Object, folders []string, err error)
	Read(ctx context.Context, o backups.Object, length int64) ([]byte, error)
	Remove(ctx context.Context, key string) error
}

// Open returns the archive at the location of a schedule. The caller closes it.
func Open(location string) (*backups.Folder, error) {
	return backups.OpenFolder(backups.Join(location, FolderName))
}

// Chain identifies one history of one cluster. A new chain begins when the archive gets another location or other
// recipients, after a restore, and when a log has gone back and reuses indexes.
type Chain struct {
	Cluster string
	// Epoch is messages.Table.archive; 0: the cluster has no archive.
	Epoch uint64
}

// ChainOf returns the chain of a table. The table in a backup's manifest names the chain that continues the backup.
func ChainOf(t *messages.Table) Chain { return Chain{t.GetClusterId(), t.GetArchive()} }

// Name returns the name of the chain's folder.
func (c Chain) Name() string { return fmt.Sprintf("%s-%d", c.Cluster, c.Epoch) }

// URL returns where the chain is in the archive of a location.
func (c Chain) URL(location string) string {
	return backups.Join(backups.Join(location, FolderName), c.Name())
}

// SplitURL is the inverse of Chain.URL.
func SplitURL(url string) (location string, c Chain, ok bool) {
	if !backups.IsRemote(url) {
		url, _ = filepath.Abs(url) // an empty path is no chain
	}
	folder, name := path.Split(strings.TrimSuffix(filepath.ToSlash(url), "/"))
	location, inArchive := strings.CutSuffix(folder, "/"+FolderName+"/")
	c, ok = parseChain(name)
	return cmp.Or(location, "/"), c, ok && inArchive
}

func parseChain(name string) (c Chain, ok bool) {
	at := strings.LastIndexByte(name, '-')
	epoch, err := strconv.ParseUint(name[at+1:], 10, 64)
	c = Chain{name[:max(at, 0)], epoch}
	return c, err == nil && at > 0 && c.Name() == name
}

// Chains returns the chains of all clusters in a store.
func Chains(ctx context.Context, s Store) (chains []Chain, err error) {
	_, folders, err := s.List(ctx, "")
	for _, name := range folders {
		if c, ok := parseChain(name); ok {
			chains = append(chains, c)
		}
	}
	return chains, err
}

// The times in keys sort as text.
const (
	hourLayout    = "20060102T15"
	segmentLayout = "20060102T150405.000000000Z"
)

const erasesMark = "-erases"

// segmentName matches a segment, and the temporary file of an interrupted write.
var segmentName = regexp.MustCompile(`^([0-9T.]+Z)-([0-9]+)-[0-9a-f]+(` + erasesMark + `)?\.seg(\.partial-[0-9]+)?$`)

// Object is a stored segment, with what its name says about it; see messages.ArchiveHeader.
type Object struct {
	backups.Object
	Time, Oldest time.Time
	Erases       bool
	// temporary is set for the remains of an interrupted write.
	temporary bool
}

func (c Chain) hourKey(t time.Time) string { return path.Join(c.Name(), t.UTC().Format(hourLayout)) }

// keyOf returns the key of a segment. The digest of its header separates segments with equal times.
func keyOf(h *messages.ArchiveHeader, digest []byte) string {
	at := protocol.TimeOf(h.GetTime())
	mark := ""
	if h.GetErases() {
		mark = erasesMark
	}
	hour := Chain{h.GetClusterId(), h.GetEpoch()}.hourKey(at)
	return fmt.Sprintf("%s/%s-%d-%x%s.seg", hour, at.Format(segmentLayout), h.GetOldest(), digest[:6], mark)
}

// hours returns the keys of a chain's folders, oldest first.
func hours(ctx context.Context, s Store, c Chain) (keys []string, err error) {
	_, folders, err := s.List(ctx, c.Name())
	for _, key := range folders {
		if _, err := time.Parse(hourLayout, path.Base(key)); err == nil {
			keys = append(keys, key)
		}
	}
	return keys, err
}

// objectsIn returns the segments of one hour, oldest first. It leaves out all other files.
func objectsIn(ctx context.Context, s Store, hour string) (objects []Object, err error) {
	files, _, err := s.List(ctx, hour)
	for _, f := range files {
		m := segmentName.FindStringSubmatch(path.Base(f.Key))
		if m == nil {
			continue
		}
		at, timeErr := time.Parse(segmentLayout, m[1])
		if oldest, err := strconv.ParseInt(m[2], 10, 64); err == nil && timeErr == nil {
			objects = append(objects, Object{f, at, protocol.TimeOf(oldest), m[3] != "", m[4] != ""})
		}
	}
	return objects, err
}
