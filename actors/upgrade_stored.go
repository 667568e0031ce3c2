package actors

import "github.com/ringmaster/ringmaster/messages"

// storeUpgraded brings a stored actor up to date with its behavior, without a handler: it stores the state that
// activation has upgraded, and applies [ExpireAfter]. The request names the version that its sender expects.
func (a *Activation) storeUpgraded(in Input) (e Effects, err error) {
	step := &messages.PutStep{}
	if err := decodePayload(in.Method, &in, step); err != nil {
		return Effects{}, err
	}
	b := a.behavior
	if want := step.GetBehaviorVersion(); want != b.version {
		return Effects{}, failed(nil, "%s: its master runs version %d, not %d; finish the rollout first", a.id, b.version, want)
	}
	if a.older {
		// An upgrade may have grown the state beyond its limit.
		e.State, err = a.encodeState(in.Method, a.state)
		if err != nil {
			return Effects{}, err
		}
		e.Changed = true
		a.last = e.State
		a.dirty, a.older = false, false
	}
	a.adjustExpiry(&e, in.Now)
	e.Reply, err = encode(&messages.PutResult{StateChanged: e.Changed})
	return e, err
}
