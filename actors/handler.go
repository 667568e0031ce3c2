package actors

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// On sets the handler of a command. S, the state, is a pointer to a generated message. A new actor
// has the empty message as its state.
//
// Changes to tx.State take effect when the handler returns a nil error. A nil reply means the
// empty message. The handler may keep parts of the request in the state, and return parts of
// the state in the reply.
func On[S, Req, Rep proto.Message](c Command[Req, Rep], handle func(tx *Tx[S], msg Req) (Rep, error)) Option {
	return option(func(b *Behavior) {
		m, state := newMethod[S, Req, Rep](b, c.kind, c.name, handle == nil)
		m.Internal = c.internal
		m.run = func(a *Activation, in Input) (effects Effects, err error) {
			req := m.Request.New().Interface().(Req)
			if err := decodePayload(m, &in, req); err != nil {
				return Effects{}, err
			}
			m.setKey(req, a.id.Key)
			tx := &Tx[S]{
				State: a.state.(S), turn: turn{
					actor: a.id, now: in.Now, seed: in.Seed, activation: a, from: in.From, correlation: in.CorrelationID, fired: in.Fired,
				},
			}
			tx.task, tx.failure, tx.atomic = in.Task, in.Failure, in.Atomic
			defer func() {
				tx.end()
				if tx.failed() && recover() != nil {
					effects, err = a.finishCommand(m, &tx.turn, nil, nil, nil)
				}
			}()
			if in.CorrelationID != "" && !tx.acceptSend(req) {
				return tx.finishWithoutHandler(), nil
			}
			if (m.joins || in.Claims.GetAttachment() != nil) && !tx.acceptJoin(m, &in) {
				return tx.finishWithoutHandler(), nil
			}
			if lost := lostReply(&in); lost != nil && b.hints.Workflow == nil { // a workflow fails its step instead
				return a.finishCommand(m, &tx.turn, nil, nil, lost)
			}
			var rep proto.Message
			if len(b.around) == 0 {
				rep, err = handle(tx, req)
			} else {
				rep, err = aroundCommand(tx, m, req, handle)
			}
			if m.joins && err == nil && !tx.failed() {
				tx.finishJoin(rep)
			}
			if err == nil && tx.effects != nil && !tx.failed() {
				tx.finishRelations()
				tx.reportFailingState(tx.State)
			}
			return a.finishCommand(m, &tx.turn, tx.State, rep, err)
		}
		b.add(m, state)
	})
}

// Read sets the handler of a query. If the handler changes v.State, the query fails and the
// change is discarded. A nil reply means the empty message.
func Read[S, Req, Rep proto.Message](q Query[Req, Rep], handle func(v View[S], msg Req) (Rep, error)) Option {
	return option(func(b *Behavior) {
		m, state := newMethod[S, Req, Rep](b, q.kind, q.name, handle == nil)
		m.Query = true
		m.run = func(a *Activation, in Input) (effects Effects, err error) {
			req := m.Request.New().Interface().(Req)
			if err := decodePayload(m, &in, req); err != nil {
				return Effects{}, err
			}
			m.setKey(req, a.id.Key)
			read := &bucketReader{activation: a}
			defer func() {
				read.ended = true
				if read.err != nil && recover() != nil {
					effects, err = a.finishQuery(m, nil, read.err)
				}
				if read.unavailable != nil {
					err = refusal(m, a.id, read.unavailable)
				}
			}()
			v := View[S]{State: a.state.(S), actor: a.id, now: in.Now, read: read}
			var rep proto.Message
			if len(b.around) == 0 {
				rep, err = handle(v, req)
			} else {
				rep, err = aroundQuery(v, m, in.From, req, handle)
			}
			if read.err != nil {
				err = read.err
			}
			effects, err = a.finishQuery(m, rep, err)
			effects.DependsOnTime = read.timeRead
			return effects, err
		}
		b.add(m, state)
	})
}

// newMethod returns the method of a handler that works on S.
func newMethod[S, Req, Rep proto.Message](b *Behavior, kind, name string, noHandler bool) (*Method, protoreflect.MessageType) {
	if noHandler {
		programmerError(b.kind, "the handler of %s.%s is nil", kind, name)
	}
	m := &Method{
		Kind:    kind,
		Name:    name,
		Request: definedType[Req](b.kind, "the request of "+name),
		Reply:   definedType[Rep](b.kind, "the reply of "+name),
	}
	return m, definedType[S](b.kind, "the state of "+name)
}

// decodePayload decodes a request. It limits the nesting depth, which callers control.
func decodePayload(m *Method, in *Input, req proto.Message) error {
	err := proto.UnmarshalOptions{RecursionLimit: in.requestDepthMax()}.Unmarshal(in.Payload, req)
	if err == nil {
		return nil
	}
	e := invalidf("%s: the payload is not a %s: %s", m, m.Request.Descriptor().FullName(), plainText(err))
	e.Err = err
	return e
}
