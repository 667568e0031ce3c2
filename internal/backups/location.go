package backups

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/internal/s3"
)

const (
	// ManifestName is the file with a messages.BackupManifest.
	ManifestName = "manifest.json"
	// SumsName is the file with the checksums of the others.
	SumsName = "SHA256SUMS"
	// PartitionsMax is the largest number of partitions in a cluster, without the system partition.
	PartitionsMax = 4096

	partitionPrefix = "partition-"
	summaryName     = "summary.json"
	encryptedSuffix = ".age"
	tarSuffix       = ".tar"
	// partialInfix follows a backup's name in the names of its temporary directory and of its writer's claim in a store.
	partialInfix = ".partial-"
)

// FileName returns the name of a partition's file.
func FileName(partition uint64) string { return fmt.Sprintf(partitionPrefix+"%05d.rows", partition) }

// isFileName reports whether a backup may have a file of this name.
func isFileName(name string) bool {
	plain := strings.TrimSuffix(name, encryptedSuffix)
	var partition uint64
	n, err := fmt.Sscanf(plain, partitionPrefix+"%05d.rows", &partition)
	isRows := err == nil && n == 1 && partition <= PartitionsMax && FileName(partition) == plain
	return isRows || plain == ManifestName || plain == SumsName || name == summaryName
}

// temporary matches the names of temporary directories and tar files, and of claims.
var temporary = regexp.MustCompile(`^(.+)\.partial-[0-9]+(\.tar)?$`)

const scheme = "s3://"

// place is a parsed location: a path, or a bucket and a key without a slash at either end.
type place struct {
	path        string
	bucket, key string
}

// urlStart matches a scheme, also with one slash too few. A single letter is a drive.
var urlStart = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+]+://|[sS]3:/)`)

func parse(location string) (place, error) {
	rest, remote := strings.CutPrefix(location, scheme)
	switch {
	case location == "":
		return place{}, errors.New("the location is empty; write a path or s3://BUCKET/PREFIX")
	case !remote && urlStart.MatchString(location):
		return place{}, fmt.Errorf("a location cannot begin with %s; write a path or s3://BUCKET/PREFIX, "+
			"and set AWS_ENDPOINT_URL for a store other than AWS", urlStart.FindString(location))
	case !remote:
		return place{path: filepath.Clean(location)}, nil
	}
	bucket, key, _ := strings.Cut(strings.TrimSuffix(rest, "/"), "/")
	if strings.Contains(bucket, "@") {
		return place{}, errors.New("a location has no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	if err := s3.CheckBucket(bucket); err != nil {
		return place{}, err
	}
	if strings.Contains(key, "?") {
		return place{}, errors.New("a location has no parameters; set AWS_ENDPOINT_URL and AWS_REGION")
	}
	for part := range strings.SplitSeq(key, "/") {
		if (key != "" && part == "") || part == "." || part == ".." ||
			!utf8.ValidString(part) || strings.ContainsFunc(part, unicode.IsControl) {
			return place{}, fmt.Errorf("the location %.200q has the invalid part %.80q", location, part)
		}
	}
	return place{bucket: bucket, key: key}, nil
}

func (p place) remote() bool { return p.bucket != "" }

// prefix is the beginning of the keys below the place.
func (p place) prefix() string {
	if p.key == "" {
		return ""
	}
	return p.key + "/"
}

func (p place) child(name string) place {
	if p.remote() {
		return place{bucket: p.bucket, key: p.prefix() + name}
	}
	return place{path: filepath.Join(p.path, name)}
}

func (p place) name() string { return filepath.Base(p.String()) }

func (p place) String() string {
	if p.remote() {
		return strings.TrimSuffix(scheme+p.bucket+"/"+p.key, "/")
	}
	return p.path
}

// Check returns an error if a location is neither a path nor s3://BUCKET/PREFIX. It reads nothing.
func Check(location string) error {
	_, err := parse(location)
	return err
}

// IsRemote reports whether a location is in a store.
func IsRemote(location string) bool { return strings.HasPrefix(location, scheme) }

// Join returns the location of a backup within a location.
func Join(location, name string) string {
	if IsRemote(location) {
		return strings.TrimSuffix(location, "/") + "/" + name
	}
	return filepath.Join(location, name)
}

// connect parses a location, and opens its bucket if it has one. The caller calls done.
func connect(location string) (p place, bucket *s3.Bucket, done func(), err error) {
	p, err = parse(location)
	if err != nil || !p.remote() {
		return p, nil, func() {}, err
	}
	bucket, err = s3.Open(p.bucket)
	if err != nil {
		return p, nil, nil, err
	}
	return p, bucket, bucket.Close, nil
}

// unfinished reports whether the place is the temporary directory or tar file of a backup. A crash can leave all files in it.
func (p place) unfinished() bool { return !p.remote() && temporary.MatchString(p.name()) }
