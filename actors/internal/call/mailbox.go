package call

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// OnLoop runs an actor on a node's loop. protoactor registers an actor's name before it
// connects the mailbox to the dispatcher, and a message from another node may arrive in
// between. So the mailbox only collects messages until it is started.
func OnLoop(d actor.Dispatcher) actor.PropsOption {
	return func(props *actor.Props) {
		props.Configure(actor.WithDispatcher(d), actor.WithMailbox(func() actor.Mailbox {
			m := &mailbox{dispatcher: d, scheduled: true}
			m.user.messages, m.drain = m.room[:0], m.run
			return m
		}))
	}
}

// mailbox is an unbounded actor.Mailbox in one allocation. Most coordinators and executors
// get one message at a time, when they are no longer in the processor's cache, and protoactor's
// own mailbox then costs a cache miss for each of its seven parts.
type mailbox struct {
	mu sync.Mutex
	// scheduled: the dispatcher has the mailbox. suspended: user messages wait.
	scheduled, suspended bool
	user, system         queue
	room                 [2]any
	invoker              actor.MessageInvoker
	dispatcher           actor.Dispatcher
	// drain is run, allocated once.
	drain func()
}

// queue[head:] are the waiting messages.
type queue struct {
	messages []any
	head     int
}

func (q *queue) len() int { return len(q.messages) - q.head }

func (q *queue) pop() any {
	message := q.messages[q.head]
	q.messages[q.head] = nil
	q.head++
	if q.head >= q.len() {
		n := copy(q.messages, q.messages[q.head:])
		clear(q.messages[q.head:])
		q.messages, q.head = q.messages[:n], 0
	}
	return message
}

// PostUserMessage implements actor.Mailbox.
func (m *mailbox) PostUserMessage(message any) { m.post(&m.user, message) }

// PostSystemMessage implements actor.Mailbox.
func (m *mailbox) PostSystemMessage(message any) { m.post(&m.system, message) }

// RegisterHandlers implements actor.Mailbox.
func (m *mailbox) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	m.invoker = invoker
}

// Start implements actor.Mailbox.
func (m *mailbox) Start() { m.dispatcher.Schedule(m.drain) }

// UserMessageCount implements actor.Mailbox.
func (m *mailbox) UserMessageCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.user.len()
}

func (m *mailbox) post(q *queue, message any) {
	m.mu.Lock()
	q.messages = append(q.messages, message)
	if len(m.user.messages) == len(m.room)+1 {
		clear(m.room[:]) // the queue has outgrown it
	}
	idle := !m.scheduled
	m.scheduled = true
	m.mu.Unlock()
	if idle {
		m.dispatcher.Schedule(m.drain)
	}
}

// next takes the next message from a queue, system messages first. Without one, the queue is nil
// and the mailbox is idle.
func (m *mailbox) next() (message any, from *queue) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.system.len() > 0:
		return m.system.pop(), &m.system
	case m.user.len() > 0 && !m.suspended:
		return m.user.pop(), &m.user
	}
	m.scheduled = false
	return nil, nil
}

func (m *mailbox) run() {
	for message, from := m.next(); from != nil; message, from = m.next() {
		m.deliver(message, from)
	}
}

// deliver passes a message to the actor, and a panic to its supervisor.
func (m *mailbox) deliver(message any, from *queue) {
	defer func() {
		if reason := recover(); reason != nil {
			m.invoker.EscalateFailure(reason, message)
		}
	}()
	if from == &m.user {
		m.invoker.InvokeUserMessage(message)
		return
	}
	switch message.(type) {
	case *actor.SuspendMailbox:
		m.suspended = true
	case *actor.ResumeMailbox:
		m.suspended = false
	default:
		m.invoker.InvokeSystemMessage(message)
	}
}
