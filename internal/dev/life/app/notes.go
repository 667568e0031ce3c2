package app

import (
	"bytes"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// The kinds with a Note as their state.
const (
	// Profiles have personal data, large states and behavior versions.
	Profiles = "profile"
	// Passports have personal data that accounts forward. That makes their erasures purge all partitions, which would hide a
	// copy that the erasure of a profile has missed.
	Passports = "passport"
	// Visits expire.
	Visits = "visit"
)

// The methods of profiles, passports, visits and the clock.
var (
	// Describe stores the job's text in the state, a bucket, an index and an event.
	Describe = actors.NewCommand[*pb.Job, *pb.Job](Profiles, "Describe")
	// Forget erases the profile.
	Forget = actors.NewCommand[*pb.Job, *pb.Job](Profiles, "Forget")
	// Issue and Enter store the job's text.
	Issue = actors.NewCommand[*pb.Job, *pb.Job](Passports, "Issue")
	Enter = actors.NewCommand[*pb.Job, *pb.Job](Visits, "Enter")
	// Ticks counts the runs of a declared schedule, at the key "wall".
	Ticks = actors.NewQuery[*pb.Job, *pb.Count]("clock", "Ticks")

	review = actors.NewInternalCommand[*pb.Job, *pb.Job](Profiles, "Review")
	show   = actors.NewInternalCommand[*pb.Job, *pb.Job](Passports, "Show")
	tick   = actors.NewInternalCommand[*pb.Job, *pb.Job]("clock", "Tick")

	drafts = actors.NewBucket[*pb.Note]("drafts")
)

// attachmentBytes is large enough for a value file.
const attachmentBytes = 24 << 10

// Attachment returns the large value that Describe stores with a text.
func Attachment(text string) []byte { return bytes.Repeat([]byte(text), attachmentBytes/len(text)) }

func (r Release) profile() *actors.Behavior {
	options := []actors.Option{
		actors.On(Describe, func(tx *actors.Tx[*pb.Note], m *pb.Job) (*pb.Job, error) {
			tx.State.Text = m.Text
			tx.State.Schema = r.Schema
			tx.State.Attachment = Attachment(m.Text)
			drafts.Put(tx, "latest", &pb.Note{Text: m.Text})
			tx.Emit(&pb.Note{Text: m.Text})
			return m, nil
		}),
		actors.On(Forget, func(tx *actors.Tx[*pb.Note], m *pb.Job) (*pb.Job, error) {
			tx.Erase()
			return m, nil
		}),
		actors.On(review, func(tx *actors.Tx[*pb.Note], _ *pb.Job) (*pb.Job, error) {
			return nil, actors.Reject("refused", "%s has applied before", tx.State.Text)
		}),
		actors.Index("text"),
		actors.Version(r.Schema),
	}
	for version := uint64(2); version <= r.Schema; version++ {
		options = append(options, actors.Upgrade(version, func(s *pb.Note) error {
			s.Schema++
			return nil
		}))
	}
	return actors.Define(Profiles, append(options, profileRelations()...)...)
}

func storeText(tx *actors.Tx[*pb.Note], m *pb.Job) (*pb.Job, error) {
	tx.State.Text = m.Text
	return m, nil
}

func passport() *actors.Behavior {
	return actors.Define(Passports,
		actors.On(Issue, storeText),
		actors.On(show, func(tx *actors.Tx[*pb.Note], _ *pb.Job) (*pb.Job, error) { return &pb.Job{Text: tx.State.Text}, nil }),
	)
}

func visit() *actors.Behavior {
	return actors.Define(Visits,
		actors.On(Enter, storeText),
		actors.Index("text"),
		actors.ExpireAfter(time.Second),
	)
}

func clock() *actors.Behavior {
	return actors.Define("clock",
		actors.On(tick, func(tx *actors.Tx[*pb.Count], m *pb.Job) (*pb.Job, error) {
			tx.State.Value++
			return m, nil
		}),
		actors.Read(Ticks, func(v actors.View[*pb.Count], _ *pb.Job) (*pb.Count, error) { return v.State, nil }),
		actors.Schedule(tick, "wall", &pb.Job{}, actors.Every(500*time.Millisecond)),
	)
}
