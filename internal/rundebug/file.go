package rundebug

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// A file is the line magic, and then the pages of [Export]. Each page follows its length and its CRC-32, both big-endian.
const (
	magicPrefix = "ringmaster saved run, format "
	magic       = magicPrefix + "1\n"
	headerBytes = 8
	// pageBytesMax is more than any page has. It keeps a damaged length from allocating gigabytes.
	pageBytesMax = 64 << 20
)

// Save writes the pages that read returns to a file, and returns the run's status as of the first page.
//
// The pages of an open run are from different moments. They fit together, because the first has the number of steps,
// a step changes only while it is open, and the items of a map are read after its row.
func Save(to io.Writer, read func(*runpb.JournalRequest) (*runpb.JournalPage, error)) (*runpb.Info, error) {
	page, err := read(&runpb.JournalRequest{})
	if err != nil {
		return nil, err
	}
	state := &runpb.Run{}
	if err := proto.Unmarshal(page.GetState(), state); err != nil {
		return nil, fmt.Errorf("decode the state of the run: %w", err)
	}
	if _, err := io.WriteString(to, magic); err != nil {
		return nil, err
	}
	for {
		if err := writePage(to, page); err != nil || page.GetNext() == nil {
			return state.GetInfo(), err
		}
		page, err = read(page.GetNext())
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(page.GetNonce(), state.GetNonce()) || page.GetRound() != state.GetInfo().GetRound() {
			return nil, errors.New("the run started a new round, or was replaced, while it was being saved; save it again")
		}
	}
}

func writePage(to io.Writer, page *runpb.JournalPage) error {
	frame, err := proto.MarshalOptions{}.MarshalAppend(make([]byte, headerBytes), page)
	if err != nil {
		return err
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-headerBytes))
	binary.BigEndian.PutUint32(frame[4:], crc32.ChecksumIEEE(frame[headerBytes:]))
	_, err = to.Write(frame)
	return err
}

// File is a saved run. Its journal stays in the file.
type File struct {
	Actor actors.ActorID
	// State is the encoded runpb.Run, and Info its status.
	State []byte
	Info  *runpb.Info
	// Time is when the run was saved.
	Time time.Time

	from io.ReaderAt
	// pages are those with entries.
	pages []pageRef
}

// pageRef locates a page. last is its last entry, without the value.
type pageRef struct {
	offset int64
	last   *runpb.JournalEntry
}

// open checks a whole file, and notes where its pages are.
func open(from io.ReaderAt) (*File, error) {
	if err := checkMagic(from); err != nil {
		return nil, err
	}
	f := &File{from: from}
	for offset := int64(len(magic)); ; {
		page, end, err := f.readPage(offset)
		if err == nil && f.Info == nil {
			err = f.takeState(page)
		}
		if err != nil {
			return nil, err
		}
		if entries := page.GetEntries(); len(entries) > 0 {
			last := entries[len(entries)-1]
			f.pages = append(f.pages, pageRef{offset, &runpb.JournalEntry{Part: last.GetPart(), Key: last.GetKey()}})
		}
		if page.GetNext() == nil {
			return f, nil
		}
		offset = end
	}
}

func checkMagic(from io.ReaderAt) error {
	start := make([]byte, len(magic))
	n, err := from.ReadAt(start, 0)
	switch text := string(start[:n]); {
	case text == magic:
		return nil
	case err != nil && !errors.Is(err, io.EOF):
		return err
	case n == 0:
		return errors.New("the file is empty")
	case strings.HasPrefix(magic, text):
		return errTruncated
	case text == strings.ReplaceAll(magic, "\n", "\r"):
		return errors.New("the file is damaged: a tool has converted its line endings. In Git, mark it as binary")
	case strings.HasPrefix(text, magicPrefix):
		return errors.New("the file has a newer format than this program reads; update Ringmaster")
	}
	return errors.New("the file is not a saved run; write one with 'ringmaster workflow save'")
}

var errTruncated = errors.New("the file is truncated; save or copy it again")

func (f *File) takeState(first *runpb.JournalPage) error {
	state := &runpb.Run{}
	if proto.Unmarshal(first.GetState(), state) != nil || state.GetInfo() == nil {
		return errors.New("the file is damaged: it does not begin with the state of a run")
	}
	f.Actor = actors.ActorID{Kind: first.GetKind(), Key: state.GetInfo().GetId()}
	f.State = first.GetState()
	f.Info = state.GetInfo()
	f.Time = first.GetTime().AsTime()
	return nil
}

// readPage returns the page at an offset, and the offset of its end.
func (f *File) readPage(offset int64) (page *runpb.JournalPage, end int64, err error) {
	header, err := f.read(offset, headerBytes)
	if err != nil {
		return nil, 0, err
	}
	size := binary.BigEndian.Uint32(header)
	if size == 0 || size > pageBytesMax {
		return nil, 0, fmt.Errorf("the file is damaged: the page at byte %d has an impossible length", offset)
	}
	data, err := f.read(offset+headerBytes, int(size))
	if err != nil {
		return nil, 0, err
	}
	page = &runpb.JournalPage{}
	if crc32.ChecksumIEEE(data) != binary.BigEndian.Uint32(header[4:]) || proto.Unmarshal(data, page) != nil {
		return nil, 0, fmt.Errorf("the file is damaged: the page at byte %d does not match its checksum", offset)
	}
	return page, offset + headerBytes + int64(size), nil
}

func (f *File) read(offset int64, size int) ([]byte, error) {
	data := make([]byte, size)
	switch n, err := f.from.ReadAt(data, offset); {
	case n == size:
		return data, nil
	case errors.Is(err, io.EOF):
		return nil, errTruncated
	default:
		return nil, err
	}
}
