package backups

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/messages"
)

// Size limits for reading.
const (
	// manifestBytesMax is many times the size of a table with 4096 partitions and 1000 nodes.
	manifestBytesMax = 64 << 20
	// sumsBytesMax is about three times the size for the most files.
	sumsBytesMax = 1 << 20
)

// summary is what anyone who can read the stored files learns about a backup.
type summary struct {
	ID      string    `json:"id"`
	Cluster string    `json:"cluster_id"`
	Time    time.Time `json:"time"`
	Lost    []uint64  `json:"lost_partitions,omitempty"`
	// Skipped counts the damaged actors that the backup lacks. The summary is not encrypted, so it has no keys.
	Skipped int `json:"skipped,omitempty"`
	// Chain is the epoch of the archive's chain that continues the backup; 0: none does.
	Chain uint64 `json:"chain,omitempty"`
	// Files maps each file that was written before the summary to its stored size.
	Files map[string]int64 `json:"files"`
}

func summaryOf(m *messages.BackupManifest) *summary {
	return &summary{
		ID: m.GetId(), Cluster: m.GetClusterId(), Time: time.Unix(0, m.GetTime()).UTC(), Lost: m.GetLost(), Skipped: len(m.GetSkipped()),
		Chain: m.GetTable().GetArchive(), Files: map[string]int64{},
	}
}

// encrypted reports whether the backup is stored encrypted.
func (s *stored) encrypted() bool {
	for name := range s.files {
		if name == summaryName || strings.HasSuffix(name, encryptedSuffix) {
			return true
		}
	}
	return false
}

// lastName is the file whose presence makes the backup complete.
func (s *stored) lastName() string {
	if s.encrypted() {
		return summaryName
	}
	return ManifestName
}

// summary reads the summary, or derives it from the manifest, and compares it with the files.
func (s *stored) summary() (*summary, error) {
	var sum *summary
	if s.encrypted() {
		text, _, err := readChecked(s.open, summaryName)
		if err != nil {
			return nil, err
		}
		sum = &summary{}
		if err := json.Unmarshal(text, sum); err != nil {
			return nil, fmt.Errorf("invalid %s: %w", summaryName, err)
		}
	} else {
		m, _, err := readManifest(s.open)
		if err != nil {
			return nil, err
		}
		sum = summaryOf(m)
		for _, f := range m.GetFiles() {
			sum.Files[f.GetName()] = int64(f.GetBytes())
		}
	}
	if sum.ID == "" || len(sum.Files) == 0 {
		return nil, fmt.Errorf("%s does not describe a backup", s.lastName())
	}
	for _, name := range slices.Sorted(maps.Keys(sum.Files)) {
		if !s.has(name) {
			return nil, fmt.Errorf("%.100q is missing", name)
		}
		if have, want := s.files[name].size, sum.Files[name]; have != want {
			return nil, fmt.Errorf("%s has %d bytes, but %s lists %d", name, have, s.lastName(), want)
		}
	}
	return sum, nil
}

func (s *stored) open(name string) (io.ReadCloser, error) {
	if !s.has(name) {
		return nil, fmt.Errorf("not a complete backup: %s is missing", name)
	}
	return s.files[name].open(), nil
}

// opener opens a file by its name.
type opener func(name string) (io.ReadCloser, error)

// readSmall reads a whole file of limited size.
func readSmall(open opener, name string, most int64) ([]byte, error) {
	in, err := open(name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, most+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if int64(len(text)) > most {
		return nil, fmt.Errorf("%s has more than the %d bytes that are allowed", name, most)
	}
	return text, nil
}

// Sums are the lines of a file of checksums, without their ends.
type Sums map[string]bool

// Has reports whether a file is listed with this checksum.
func (s Sums) Has(name string, sha256 []byte) bool { return s[fmt.Sprintf("%x  %s", sha256, name)] }

func appendSum(sums []byte, name string, sha256 []byte) []byte {
	return fmt.Appendf(sums, "%x  %s\n", sha256, name)
}

// readChecked reads the manifest or the summary, and compares it with its checksum.
func readChecked(open opener, name string) ([]byte, Sums, error) {
	text, err := readSmall(open, name, manifestBytesMax)
	if err != nil {
		return nil, nil, err
	}
	lines, err := readSmall(open, SumsName, sumsBytesMax)
	if err != nil {
		return nil, nil, err
	}
	sums := Sums{}
	for line := range strings.Lines(string(lines)) {
		sums[strings.TrimRight(line, "\r\n")] = true
	}
	if sum := sha256.Sum256(text); !sums.Has(name, sum[:]) {
		return nil, nil, fmt.Errorf("%s does not match its checksum in %s: it is damaged or was changed", name, SumsName)
	}
	return text, sums, nil
}

func readManifest(open opener) (*messages.BackupManifest, Sums, error) {
	text, sums, err := readChecked(open, ManifestName)
	if err != nil {
		return nil, nil, err
	}
	m := &messages.BackupManifest{}
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: 100}).Unmarshal(text, m); err != nil {
		return nil, nil, fmt.Errorf("invalid %s: %w", ManifestName, err)
	}
	return m, sums, nil
}
