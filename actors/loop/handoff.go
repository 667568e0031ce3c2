package loop

// Stay is the token that EnterUser returns and LeaveUser takes.
type Stay struct{ owner uint64 }

// Guest describes user code. Its functions may be called from any goroutine, and after the
// user code has returned.
type Guest struct {
	Name func() string
	// Blocks is called when the loop continues on another goroutine.
	Blocks func()
}

// EnterUserAs is EnterUser for user code with a description.
func (l *Loop) EnterUserAs(who *Guest) Stay {
	l.guest.Store(who)
	return l.EnterUser()
}

// Blocked calls Blocks of the Guest that entered last, and returns its name; empty: there is
// none.
func (l *Loop) Blocked() string {
	who := l.guest.Load()
	if who == nil {
		return ""
	}
	who.Blocks()
	return who.Name()
}

// EnterUser marks that user code starts on the loop. Only a mailbox of the loop may call it.
func (l *Loop) EnterUser() Stay {
	stay := Stay{owner: l.owner.Load()}
	l.engine.Unlock()
	l.user.Add(1)
	return stay
}

// LeaveUser marks that user code returned. It reports whether the goroutine still
// owns the loop; if not, the caller may only send messages and must return.
func (l *Loop) LeaveUser(s Stay) bool {
	l.mu.Lock()
	mine := l.owner.Load() == s.owner
	if mine {
		l.user.Add(1)
	}
	l.mu.Unlock()
	if mine {
		l.engine.Lock()
	}
	return mine
}

// Visit identifies the current call of user code; zero: there is none. A watchdog that
// sees the same visit twice knows that a handler blocks.
func (l *Loop) Visit() uint64 {
	if v := l.user.Load(); v%2 == 1 {
		return v
	}
	return 0
}

// HandOff takes the loop away from a goroutine that is blocked in the given visit of user
// code. If it returns true, the caller must call Run on another goroutine. It does
// nothing if the visit has just ended.
func (l *Loop) HandOff(visit uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if visit == 0 || l.user.Load() != visit || l.closed {
		return false
	}
	l.user.Add(1)
	l.owner.Add(1)
	l.urged = true
	return true
}
