package transport

// refused reports a failed handshake, with a limited rate.
func (t *Transport) refused(err *HandshakeError) {
	if t.done.Load() || !t.refusals.Allow(refusalKey{err.Peer, int32(err.Code), err.Remote}) {
		return
	}
	t.config.Logger.Warn("link refused",
		"peer", err.Peer, "address", err.Address, "code", err.Code.String(), "reason", err.Reason, "remote", err.Remote)
	if t.config.Refused != nil {
		t.config.Refused(err)
	}
}

// refusalKey identifies the failed handshakes that count as repetitions of each other.
type refusalKey struct {
	peer   string
	code   int32
	remote bool
}
