package actors

// Execution is for the engine: it is one run of a handler, whether or not its turn commits.
type Execution struct {
	Actor ActorID
	Input Input
	// Before is the encoded state at the start of the handler.
	Before  []byte
	Effects Effects
	Err     error
	// Panic is the value that the handler panicked with; nil if it returned.
	Panic any
}

// Observed is for the engine: it returns a copy of the behavior that calls observe after each run of a handler, on the
// handler's goroutine. It is for simulations. observe must not modify the execution. The copy has its own tasks, for
// [WorkMethod.Replace].
func (b *Behavior) Observed(observe func(*Execution)) *Behavior {
	c := *b
	c.methods = nil
	c.byName = make(map[string]*Method, len(b.byName))
	for _, m := range b.methods {
		observed := *m
		observed.behavior = &c
		observed.run = func(a *Activation, in Input) (Effects, error) {
			x := &Execution{Actor: a.id, Input: in, Before: a.last}
			x.Input.Method = m
			x.Input.levelMax = a.level()
			defer func() {
				x.Panic = recover()
				observe(x)
				if x.Panic != nil {
					panic(x.Panic)
				}
			}()
			x.Effects, x.Err = m.run(a, in)
			return x.Effects, x.Err
		}
		c.methods = append(c.methods, &observed)
		c.byName[m.Name] = &observed
	}
	c.defineBuiltins()
	c.tasks = make(map[string]*WorkMethod, len(b.tasks))
	for name, task := range b.tasks {
		c.tasks[name] = new(*task)
	}
	return &c
}
