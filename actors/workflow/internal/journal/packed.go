package journal

import (
	"slices"
	"time"
)

// packed repeats what a replay reads of each step, in two arrays. Every turn replays the whole
// journal, and the decoded steps would cost it five cache misses each.
type packed struct {
	steps []packedStep
	// data has the texts of the targets, and the small results.
	data []byte
}

type packedStep struct {
	// target has the bounds of the five texts in data.
	target [6]int32
	// result has the bounds of the result in data, unless large is set.
	result [2]int32
	// end is the time of its end, in nanoseconds since 1970.
	end int64
	// ended and succeeded are false from a change of the step until the journal is saved.
	ended, succeeded, large bool
}

// packedResultMax is the size from which decoding a result costs more than finding it.
const packedResultMax = 128

// packTarget adds the last step.
func (j *Journal) packTarget() {
	s, p := j.Steps[len(j.Steps)-1], &j.packed
	if p.steps == nil {
		p.steps, p.data = make([]packedStep, 0, 4), make([]byte, 0, 128)
	}
	step := packedStep{target: [6]int32{int32(len(p.data))}}
	for i, text := range [...]string{s.GetName(), s.GetType(), s.GetKind(), s.GetKey(), s.GetMethod()} {
		p.data = append(p.data, text...)
		step.target[i+1] = int32(len(p.data))
	}
	p.steps = append(p.steps, step)
}

// packEnd adds the end of a step, if it has one.
func (j *Journal) packEnd(position int) {
	s, p := j.Steps[position], &j.packed
	step, result := &p.steps[position], s.GetResult().GetValue()
	step.ended, step.succeeded = s.GetStatus() != Open, s.GetStatus() == Done && s.GetFailure() == nil
	if !step.succeeded {
		return
	}
	step.end = s.GetEndTime().AsTime().UnixNano()
	step.large = len(result) > packedResultMax
	if !step.large {
		step.result = [2]int32{int32(len(p.data)), int32(len(p.data) + len(result))}
		p.data = append(p.data, result...)
	}
}

// Matches reports whether the step at a position has this target: what must be equal for a step of the
// function to match a row.
func (j *Journal) Matches(position int, name, typ, kind, key, method string) bool {
	at, data := &j.packed.steps[position].target, j.packed.data
	return string(data[at[0]:at[1]]) == name && string(data[at[1]:at[2]]) == typ && string(data[at[2]:at[3]]) == kind &&
		string(data[at[3]:at[4]]) == key && string(data[at[4]:at[5]]) == method
}

// Named returns the position of the step with this name, or -1.
func (j *Journal) Named(name string) int {
	return slices.IndexFunc(j.packed.steps, func(s packedStep) bool { return string(j.packed.data[s.target[0]:s.target[1]]) == name })
}

// IsOpen reports whether the step at a position is open.
func (j *Journal) IsOpen(position int) bool {
	return !j.packed.steps[position].ended && j.Steps[position].GetStatus() == Open
}

// Succeeded returns the result and the end of a step that succeeded in an earlier turn. For any other
// step, it returns false, and the caller reads Steps.
func (j *Journal) Succeeded(position int) (result []byte, end time.Time, ok bool) {
	switch s := &j.packed.steps[position]; {
	case !s.succeeded:
		return nil, time.Time{}, false
	case s.large:
		return j.Steps[position].GetResult().GetValue(), time.Unix(0, s.end), true
	default:
		return j.packed.data[s.result[0]:s.result[1]], time.Unix(0, s.end), true
	}
}
