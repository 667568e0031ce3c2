package cluster

// The defaults of Config.Workers and Config.Works.
const defaultWorkers, defaultWorks = 1024, 256

// fitThreads lowers the default limits of handlers and tasks to the host's limit of threads. Each takes a thread while it
// waits in a system call, and Go ends a process that gets no further one.
func (p *parts) fitThreads(limit int) {
	c := &p.cfg
	before := c.Workers + c.Works
	if c.Workers == defaultWorkers {
		c.Workers = min(c.Workers, max(limit/2, 1))
	}
	if c.Works == defaultWorks {
		c.Works = min(c.Works, max(limit/4, 1))
	}
	if c.Workers+c.Works < before {
		p.logger.Warn("the host allows few threads, so fewer handlers and tasks run at a time; raise pids.max or 'ulimit -u'",
			"threads", limit, "workers_max", c.Workers, "tasks_max", c.Works)
	}
}
