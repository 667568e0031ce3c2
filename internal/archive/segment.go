package archive

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/s2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// A segment has these parts:
//
//	magic   8 bytes, which name the format
//	length  of the header; 4 bytes, big-endian
//	header  a messages.ArchiveHeader
//	digest  SHA-256 of the header
//	body    the digest again, then the compressed entries; as a whole encrypted with age, if the header says so
//
// The second digest ties an encrypted body to its header. Each entry has the form of rows.EncodeLogEntry, after its
// length as a uvarint. Together they are a stream of S2, which has checksums. zstd is smaller, but takes 3 % of a busy
// node's processor time.
const (
	magic       = "RMARCH01"
	headerStart = len(magic) + 4
	// segmentBytesMax rejects damaged sizes. It is far above a full segment with the largest entry.
	segmentBytesMax = 1 << 30
)

// Entry is a committed entry of a group's log.
type Entry struct {
	Index, Term uint64
	// Data is an encoded messages.Entry, and Time its time. Raft's own entries and void entries have neither.
	Time int64
	Data []byte
}

// Segment is a decoded segment. Entries[i] belongs to Header.Ranges[i].
type Segment struct {
	Header  *messages.ArchiveHeader
	Entries [][]Entry
}

// Upload is an encoded segment.
type Upload struct {
	Key     string
	Content []byte
	Header  *messages.ArchiveHeader
}

// Encode returns the segment with these entries, in the order of the header's ranges and in the form of
// rows.EncodeLogEntry. It sets the fields of the header that follow from the entries and the recipients.
func Encode(h *messages.ArchiveHeader, values [][]byte, recipients []string) (*Upload, error) {
	e := &encoder{}
	for _, value := range values {
		if _, err := e.add(value); err != nil {
			return nil, err
		}
	}
	return e.finish(h, recipients)
}

// blockBytes is the unit of compression. Larger blocks gain little, and leave the processor's cache.
const blockBytes = 256 << 10

// encoder compresses entries as they arrive. Its zero value is ready.
type encoder struct {
	compressor *s2.Writer
	compressed bytes.Buffer
	// bytes is the size of the entries before compression.
	bytes  int
	oldest int64
	erases bool
}

// add appends an entry, and returns its time.
func (e *encoder) add(value []byte) (time int64, err error) {
	entry, err := decodeEntry(value)
	if err != nil {
		return 0, err
	}
	if e.compressor == nil {
		e.compressor = s2.NewWriter(&e.compressed, s2.WriterConcurrency(1), s2.WriterBlockSize(blockBytes)) // without goroutines
	}
	if entry.Time != 0 && (e.oldest == 0 || entry.Time < e.oldest) {
		e.oldest = entry.Time
	}
	e.erases = e.erases || hasErasure(entry.Data)
	e.bytes += len(value)
	_, lengthErr := e.compressor.Write(binary.AppendUvarint(nil, uint64(len(value))))
	_, err = e.compressor.Write(value)
	return entry.Time, cmp.Or(lengthErr, err)
}

func (e *encoder) finish(h *messages.ArchiveHeader, recipients []string) (*Upload, error) {
	if e.compressor != nil {
		if err := e.compressor.Close(); err != nil {
			return nil, err
		}
	}
	h.Oldest = cmp.Or(e.oldest, h.GetTime())
	h.Erases, h.Encrypted = e.erases, len(recipients) > 0
	header, err := proto.MarshalOptions{Deterministic: true}.Marshal(h)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(header)
	head := slices.Concat(binary.BigEndian.AppendUint32([]byte(magic), uint32(len(header))), header, digest[:])
	u := &Upload{Key: keyOf(h, digest[:]), Header: h}
	if !h.GetEncrypted() {
		u.Content = slices.Concat(head, digest[:], e.compressed.Bytes())
		return u, nil
	}
	out := bytes.NewBuffer(head)
	body, err := backups.Encrypt(out, recipients)
	if err != nil {
		return nil, err
	}
	_, digestErr := body.Write(digest[:])
	_, err = e.compressed.WriteTo(body)
	err = cmp.Or(digestErr, err, body.Close())
	u.Content = out.Bytes()
	return u, err
}

// decodeEntry decodes a value of the log. Its data refers to the value.
func decodeEntry(value []byte) (Entry, error) {
	term, kind, data, err := rows.DecodeLogEntry(value)
	if err != nil || kind != 0 || len(data) == 0 { // another kind changes the configuration
		return Entry{Term: term}, err
	}
	computedIn, time, err := rows.EffectsTime(data)
	if err != nil || computedIn != term {
		return Entry{Term: term}, err
	}
	return Entry{Term: term, Time: time, Data: data}, nil
}

// The numbers of Entry.turns and Turn.erasure.
const turnsField, erasureField = 3, 130

// hasErasure reports whether encoded effects erase an actor. It decodes no turn, and most entries fail the first test.
func hasErasure(effects []byte) bool {
	return bytes.Contains(effects, protowire.AppendTag(nil, erasureField, protowire.BytesType)) &&
		anyField(effects, turnsField, func(turn []byte) bool {
			return anyField(turn, erasureField, func([]byte) bool { return true })
		})
}

// anyField reports whether a message has a nested message with this number that matches.
func anyField(message []byte, number protowire.Number, matches func([]byte) bool) bool {
	for {
		n, wireType, size := protowire.ConsumeField(message)
		if size < 0 {
			return false
		}
		if n == number && wireType == protowire.BytesType {
			if nested, _ := protowire.ConsumeBytes(message[protowire.SizeTag(n):]); matches(nested) {
				return true
			}
		}
		message = message[size:]
	}
}

// bodyStart returns where the body of a segment begins, by its first bytes.
func bodyStart(content []byte) (int64, error) {
	if len(content) < headerStart || string(content[:len(magic)]) != magic {
		return 0, errors.New("it has an unknown format")
	}
	return int64(headerStart) + int64(binary.BigEndian.Uint32(content[len(magic):])) + sha256.Size, nil
}

// decodeHeader decodes the beginning of a segment, and returns what follows it.
func decodeHeader(key string, content []byte) (h *messages.ArchiveHeader, digest, body []byte, err error) {
	end, err := bodyStart(content)
	if err != nil {
		return nil, nil, nil, err
	}
	if end > int64(len(content)) {
		return nil, nil, nil, errors.New("it ends within its header")
	}
	header, digest := content[headerStart:end-sha256.Size], content[end-sha256.Size:end]
	if sum := sha256.Sum256(header); !bytes.Equal(sum[:], digest) {
		return nil, nil, nil, errors.New("its header does not match its checksum")
	}
	h = &messages.ArchiveHeader{}
	if err := proto.Unmarshal(header, h); err != nil {
		return nil, nil, nil, err
	}
	if err := checkHeader(h); err != nil {
		return nil, nil, nil, err
	}
	if keyOf(h, digest) != key {
		return nil, nil, nil, errors.New("its header belongs to another name or chain")
	}
	return h, digest, content[end:], nil
}

// checkHeader rejects partitions and ranges that no cluster has.
func checkHeader(h *messages.ArchiveHeader) error {
	for _, r := range h.GetRanges() {
		if r.GetGroup() == 0 || r.GetGroup() > backups.PartitionsMax || r.GetCount() == 0 ||
			r.GetGroup()+uint64(r.GetCount())-1 > backups.PartitionsMax || r.GetAfter() > r.GetLast() {
			return fmt.Errorf("it has an invalid range of group %d", r.GetGroup())
		}
	}
	next := uint64(1)
	for _, p := range h.GetProgress().GetPositions() {
		if p.GetFirst() != next || next+uint64(p.GetCount())-1 > backups.PartitionsMax {
			return fmt.Errorf("it has an invalid position of partition %d", p.GetFirst())
		}
		next += uint64(p.GetCount())
	}
	return nil
}

func decode(key string, content []byte, identities []string) (*Segment, error) {
	h, digest, body, err := decodeHeader(key, content)
	if err == nil && h.GetEncrypted() {
		body, err = backups.Decrypt(body, identities)
	}
	if err != nil {
		return nil, err
	}
	compressed, matches := bytes.CutPrefix(body, digest)
	if !matches {
		return nil, errors.New("its entries do not belong to its header")
	}
	plain := bytes.NewBuffer(make([]byte, 0, 2*len(compressed)))
	in := s2.NewReader(bytes.NewReader(compressed), s2.ReaderMaxBlockSize(blockBytes))
	if _, err := plain.ReadFrom(io.LimitReader(in, segmentBytesMax)); err != nil {
		return nil, err
	}
	values := plain.Bytes()
	s := &Segment{Header: h, Entries: make([][]Entry, len(h.GetRanges()))}
	for i, r := range h.GetRanges() {
		for index := r.GetAfter(); index < r.GetLast(); index++ {
			value, size := protowire.ConsumeBytes(values)
			e, err := decodeEntry(value)
			if size < 0 || err != nil {
				return nil, fmt.Errorf("entry %d of group %d is missing or malformed", index+1, r.GetGroup())
			}
			e.Index = index + 1
			s.Entries[i] = append(s.Entries[i], e)
			values = values[size:]
		}
	}
	return s, nil
}
