// Package checks contains behaviors that detect lost, duplicated and reordered operations in a
// chaos run: a set and a list, as in Jepsen, relays that send each other numbered notes,
// alarms that ring once, and schedules that record their runs.
package checks

import "github.com/ringmaster/ringmaster/actors"

// elementsMax limits the elements of one set or list. They are all in its state, and 10,000
// short ones are far below the limit of a state.
const elementsMax = 10_000

// textMax is the longest element or name, in bytes.
const textMax = 64

// Behaviors returns all behaviors of the package, for cmd.Main.
func Behaviors() []*actors.Behavior {
	return []*actors.Behavior{Set(), List(), Relay(), Alarm(), Schedule()}
}

func checkText(what, text string) error {
	if text == "" || len(text) > textMax {
		return actors.Reject("bad_text", "%s has 1 to %d bytes, not %d", what, textMax, len(text))
	}
	return nil
}
