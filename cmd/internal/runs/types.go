package runs

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// The types below read the JSON of package runpb. Its own types would need those of the
// workflow's messages, which this program may lack.

// Info is the status of a run. It is written back as the node sent it.
type Info struct {
	ID, Status, Parent           string
	Ended                        bool
	Version, Steps               uint32
	Round                        uint64 `json:"round,string"`
	StartTime, EndTime, Deadline time.Time
	Waiting                      []*Step
	Result                       Message
	Failure                      *Failure
	Parked                       *Parked

	raw json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (i *Info) UnmarshalJSON(text []byte) error {
	type fields Info
	i.raw = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(i))
}

// MarshalJSON implements json.Marshaler.
func (i *Info) MarshalJSON() ([]byte, error) { return i.raw, nil }

// Redacted reports whether the client may see only the run's ID, status and start.
func (i *Info) Redacted() bool { return i.Version == 0 }

// FailingCompensation returns the open compensation whose last attempt failed, or nil.
func (i *Info) FailingCompensation() *Step {
	for _, s := range i.Waiting {
		if s.Compensates != "" && s.Failure != nil {
			return s
		}
	}
	return nil
}

// Failure is the error of a run or a step.
type Failure struct{ Code, Message, Step string }

// String returns the code and the message for a terminal.
func (f *Failure) String() string {
	switch {
	case f.Message == "":
		return term.Printable(f.Code)
	case f.Code == workflow.StatusFailed, f.Code == workflow.StatusCanceled, f.Code == workflow.StatusTimedOut:
		return term.Printable(f.Message) // the code would repeat the status
	}
	return term.Printable(f.Code + ": " + f.Message)
}

// Parked describes a run that the program cannot continue.
type Parked struct {
	Code, Reason, Step, Stack string
	Since, RetryTime          time.Time
}

// Place says where the function stopped.
func (p *Parked) Place() string {
	if p.Step == "" {
		return "before its first step"
	}
	return fmt.Sprintf("at step %q", p.Step)
}

// Step is one row of a run's journal. It is written back as the node sent it.
type Step struct {
	ID, Name, Type, Status      string
	Kind, Key, Method           string
	Winner, Compensates         string
	StartTime, EndTime, DueTime time.Time
	Request, Result             Message
	Failure                     *Failure
	Attempts                    uint32

	raw json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *Step) UnmarshalJSON(text []byte) error {
	type fields Step
	s.raw = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(s))
}

// MarshalJSON implements json.Marshaler.
func (s *Step) MarshalJSON() ([]byte, error) { return s.raw, nil }

// Signal is a signal that no step has received yet.
type Signal struct {
	Name string    `json:"name"`
	Time time.Time `json:"time"`
}

// Timeline is a run with its journal.
type Timeline struct {
	Info        *Info    `json:"info"`
	Input       Message  `json:"input"`
	Steps       []*Step  `json:"steps"`
	Queued      []Signal `json:"queued"`
	QueuedCount int      `json:"queuedCount"`
	Signals     []string `json:"signals"`
}

// Page is a part of a list of runs.
type Page struct {
	Kind string  `json:"kind"`
	Runs []*Info `json:"runs"`
	Next string  `json:"next,omitempty"`
}
