package rows

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Parsed is a decoded row of a partition.
type Parsed struct {
	// Sort is "actor", "session", "reply", "bucket", "timer", "due", "send", "work", "event", "change", "prepared",
	// "index" or "index entry". The last two have the index's ID as Number; an index has
	// its kind as Name.
	Sort string
	// Kind and Key name the actor, if the row belongs to one; Name is the name of a bucket or a timer.
	Kind, Key, Name string
	// Client names a session, or that of a reply; Stream is set if it is the session of the sends from Source.
	Client string
	Stream bool
	Source uint64
	// Partition and Number identify a send; Number is also the ID of a task.
	Partition, Number uint64
	// At is the position of an event, and Due is when a timer is due.
	At  *messages.EventPosition
	Due int64
	// Value is the row's message: messages.ActorRow, SessionRow, TimerChange, Send,
	// Work, EventRow, Change, PreparedTurn or IndexRow; nil for entries of buckets and indexes, for a reply, and for a due row.
	Value proto.Message
}

// Parse decodes a row as it is in a backup or a snapshot, with its relative key. It
// checks everything: the row may come from a damaged file.
func Parse(row *messages.Row) (*Parsed, error) {
	key := row.GetKey()
	if len(key) == 0 {
		return nil, errors.New("a row without a key")
	}
	p, err := parseKey(key[0], key[1:])
	if err == nil && p.Value != nil {
		err = (proto.UnmarshalOptions{RecursionLimit: chunkDepth}).Unmarshal(row.GetValue(), p.Value)
		if err == nil {
			err = p.check()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the row %.80x: %w", key, err)
	}
	return p, nil
}

func parseKey(rowType byte, key []byte) (*Parsed, error) {
	p := &Parsed{}
	switch rowType {
	case rowActor:
		p.Sort, p.Value = "actor", &messages.ActorRow{}
		return p, p.names(string(key), nil)
	case rowPrepared:
		p.Sort, p.Value = "prepared", &messages.PreparedTurn{}
		return p, p.names(string(key), nil)
	case rowIndex, rowIndexEntry:
		return parseIndexKey(rowType, key)
	case rowBucket:
		p.Sort = "bucket"
		parts := strings.SplitN(string(key), "\x00", 4)
		if len(parts) != 4 {
			return nil, errors.New("it names no actor and bucket")
		}
		p.Name = parts[2]
		return p, p.actor(parts[0], parts[1])
	case rowTimer:
		p.Sort, p.Value = "timer", &messages.TimerChange{}
		return p, p.names(string(key), &p.Name)
	case rowDue:
		p.Sort = "due"
		if len(key) < 8 {
			return nil, errors.New("it is too short")
		}
		p.Due = int64(binary.BigEndian.Uint64(key))
		return p, p.names(string(key[8:]), &p.Name)
	case rowChange:
		p.Sort, p.Value = "change", &messages.Change{}
		return p, nil
	case rowReply:
		client, ok := protocol.ClientOfReply(key)
		if !ok {
			return nil, errors.New("it is too short")
		}
		p.Sort, p.Client = "reply", client
		return p, nil
	case rowSession:
		p.Sort, p.Value, p.Client = "session", &messages.SessionRow{}, string(key)
		p.Stream = IsSendSession(p.Client)
		if p.Stream {
			p.Source = binary.BigEndian.Uint64(key[4:])
		}
		return p, nil
	}
	return parseNumbered(rowType, key)
}

// parseNumbered parses the keys that consist of numbers.
func parseNumbered(rowType byte, key []byte) (*Parsed, error) {
	p := &Parsed{}
	var length int
	switch rowType {
	case rowSend:
		p.Sort, p.Value, length = "send", &messages.Send{}, 16
	case rowTask:
		p.Sort, p.Value, length = "work", &messages.Work{}, 8
	case rowEvent:
		p.Sort, p.Value, length = "event", &messages.EventRow{}, 12
	default:
		return nil, fmt.Errorf("it has the unknown row type %q", rowType)
	}
	if len(key) != length {
		return nil, fmt.Errorf("its key has %d bytes instead of %d", len(key), length)
	}
	first := binary.BigEndian.Uint64(key)
	switch rowType {
	case rowSend:
		p.Partition = first
		p.Number = binary.BigEndian.Uint64(key[8:])
	case rowTask:
		p.Number = first
	default:
		p.At = &messages.EventPosition{Index: first, Number: binary.BigEndian.Uint32(key[8:])}
	}
	return p, nil
}

// names parses a kind and a key and, unless name is nil, the name that follows them.
func (p *Parsed) names(text string, name *string) error {
	want := 2
	if name != nil {
		want = 3
	}
	parts := strings.SplitN(text, "\x00", want)
	if len(parts) != want {
		return errors.New("its key lacks a kind, key or name")
	}
	if name != nil {
		*name = parts[2]
	}
	return p.actor(parts[0], parts[1])
}

func (p *Parsed) actor(kind, key string) error {
	p.Kind, p.Key = kind, key
	if kind != actors.SystemKind {
		if err := actors.ValidateKind(kind); err != nil {
			return err
		}
	}
	return actors.ValidateKey(key)
}

// check compares the value with the key.
func (p *Parsed) check() error {
	switch v := p.Value.(type) {
	case *messages.Send:
		if v.GetPartition() != p.Partition || v.GetSequence() != p.Number {
			return fmt.Errorf("it holds send %d to partition %d", v.GetSequence(), v.GetPartition())
		}
		p.Kind = v.GetKind()
		p.Key = v.GetKey()
	case *messages.PreparedTurn:
		if t := v.GetTurn(); t.GetKind() != p.Kind || t.GetKey() != p.Key || len(v.GetSends()) == 0 {
			return errors.New("it holds no prepared turn of its actor")
		}
	case *messages.IndexRow:
		return p.checkIndex(v)
	case *messages.Work:
		if v.GetId() != p.Number {
			return fmt.Errorf("it holds task %d", v.GetId())
		}
		p.Kind = v.GetKind()
		p.Key = v.GetKey()
	case *messages.TimerChange:
		if v.GetName() != p.Name || v.GetTimer() == nil {
			return fmt.Errorf("it holds timer %q", v.GetName())
		}
		p.Due = v.GetTimer().GetDue()
	case *messages.EventRow:
		p.Kind = v.GetKind()
		p.Key = v.GetKey()
	}
	return nil
}
