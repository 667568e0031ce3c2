package nodeapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// The types below read the JSON of package runpb. The types of runpb would need the workflow's message types,
// which this program may lack.

// RunInfo is the status of a run. It is written back as the node sent it.
type RunInfo struct {
	ID, Status, Parent           string
	Ended                        bool
	Version, Steps               uint32
	Round                        uint64 `json:"round,string"`
	StartTime, EndTime, Deadline time.Time
	Waiting                      []*RunStep
	Result                       RunMessage
	Failure                      *RunFailure
	Parked                       *ParkedRun
	Attributes                   map[string]string
	ForkedFrom                   *ForkOrigin
	SignalsUnreceived            int

	raw json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (i *RunInfo) UnmarshalJSON(text []byte) error {
	type fields RunInfo
	i.raw = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(i))
}

// MarshalJSON implements json.Marshaler.
func (i *RunInfo) MarshalJSON() ([]byte, error) { return i.raw, nil }

// Redacted reports whether the client may see only the run's ID, status and start.
func (i *RunInfo) Redacted() bool { return i.Version == 0 }

// FailingCompensation returns the open compensation whose last attempt failed, or nil.
func (i *RunInfo) FailingCompensation() *RunStep {
	for _, s := range i.Waiting {
		if s.Compensates != "" && s.Failure != nil {
			return s
		}
	}
	return nil
}

// ForkOrigin describes the source of a fork.
type ForkOrigin struct {
	ID, Step  string
	Steps     uint32
	Copying   bool
	KeptItems int
	Warnings  []string
}

// RunFailure is the error of a run or a step.
type RunFailure struct{ Code, Message, Step string }

// String returns the code and the message for a terminal.
func (f *RunFailure) String() string {
	switch {
	case f.Message == "":
		return term.Printable(f.Code)
	case f.Code == workflow.StatusFailed, f.Code == workflow.StatusCanceled, f.Code == workflow.StatusTimedOut:
		return term.Printable(f.Message) // the code would repeat the status
	}
	return term.Printable(f.Code + ": " + f.Message)
}

// ParkedRun describes a run that the program cannot continue.
type ParkedRun struct {
	Code, Reason, Step, Stack string
	Since, RetryTime          time.Time
}

// Place says where the function stopped.
func (p *ParkedRun) Place() string {
	if p.Step == "" {
		return "before its first step"
	}
	return fmt.Sprintf("at step %q", p.Step)
}

// RunStep is one row of a run's journal. It is written back as the node sent it.
type RunStep struct {
	ID, Name, Type, Status      string
	Kind, Key, Method           string
	Winner, Compensates         string
	StartTime, EndTime, DueTime time.Time
	Request, Result             RunMessage
	Failure                     *RunFailure
	Attempts                    uint32
	CancelSent                  bool
	Items                       *RunItems

	raw json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *RunStep) UnmarshalJSON(text []byte) error {
	type fields RunStep
	s.raw = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(s))
}

// MarshalJSON implements json.Marshaler.
func (s *RunStep) MarshalJSON() ([]byte, error) { return s.raw, nil }

// RunItems counts the items of a map.
type RunItems struct {
	Total, Started, Done, Failed, Canceled int
	FirstFailure                           *RunFailure
}

// String returns the counts that are not zero: "70 of 100 done, 2 failed, 8 running".
func (i *RunItems) String() string {
	text := fmt.Sprintf("%d of %d done", i.Done, i.Total)
	add := func(count int, state string) {
		if count > 0 {
			text += fmt.Sprintf(", %d %s", count, state)
		}
	}
	add(i.Failed, "failed")
	add(i.Canceled, "canceled")
	add(i.Started-i.Done-i.Failed-i.Canceled, "running")
	return text
}

// RunSignal is a signal that no step has received yet.
type RunSignal struct {
	Name string    `json:"name"`
	Time time.Time `json:"time"`
}

// RunTimeline is a run with its journal.
type RunTimeline struct {
	Info        *RunInfo    `json:"info"`
	Input       RunMessage  `json:"input"`
	Steps       []*RunStep  `json:"steps"`
	Queued      []RunSignal `json:"queued"`
	QueuedCount int         `json:"queuedCount"`
	Signals     []string    `json:"signals"`
	// Offset is the number of steps before Steps.
	Offset int `json:"offset"`
}

// RunPage is a part of a list of runs.
type RunPage struct {
	Kind string     `json:"kind"`
	Runs []*RunInfo `json:"runs"`
	Next string     `json:"next,omitempty"`
}

// RunMessage is the JSON of a google.protobuf.Any.
type RunMessage struct{ json.RawMessage }

var (
	// typeField is the first field of an Any.
	typeField = regexp.MustCompile(`^\{\s*"@type":\s*"[^"]*"\s*,?`)
	// wrapped matches the start of an Any whose message has a JSON form of its own.
	wrapped = regexp.MustCompile(`^\{\s*"@type":\s*"[^"]*/google\.protobuf\.\w+"\s*,\s*"value":`)
)

// Plain returns the message as 'ringmaster call' prints it, without the name of its type. It is
// empty if the message is not set.
func (m RunMessage) Plain() json.RawMessage {
	text := bytes.TrimSpace(m.RawMessage)
	if start := wrapped.Find(text); start != nil {
		return text[len(start) : len(text)-1]
	}
	if start := typeField.Find(text); start != nil {
		return append([]byte("{"), text[len(start):]...)
	}
	return nil
}
