package metrics

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Attempts measures the attempts of tasks on a node. It is safe for concurrent use.
type Attempts struct {
	// declared are the tasks of the program, with counts of 0.
	declared  []apitypes.TaskCount
	outcomes  *prometheus.CounterVec
	durations *prometheus.HistogramVec
}

var outcomes = []string{node.AttemptSucceeded, node.AttemptFailed, node.AttemptTimedOut, node.AttemptCanceled}

// NewAttempts creates the series of all tasks at once, so that rates include the first attempt.
func NewAttempts(behaviors []*actors.Behavior) *Attempts {
	a := &Attempts{
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "ringmaster_task_attempts_total",
			Help: "Attempts of tasks that ended on this node: succeeded, failed, timed_out, or canceled by a turn or an interruption.",
		}, []string{"kind", "task", "outcome"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "ringmaster_task_attempt_duration_seconds",
			Help:    "Time from the start of a task's attempt on this node to its end.",
			Buckets: []float64{0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 900, 3600},
		}, []string{"kind", "task"}),
	}
	for _, b := range behaviors {
		for _, task := range b.Works() {
			a.declared = append(a.declared, apitypes.TaskCount{Kind: b.Kind(), Name: task.Name})
			a.durations.WithLabelValues(b.Kind(), task.Name)
			for _, outcome := range outcomes {
				a.outcomes.WithLabelValues(b.Kind(), task.Name, outcome)
			}
		}
	}
	return a
}

// Ended records an attempt.
func (a *Attempts) Ended(kind, task, outcome string, took time.Duration) {
	a.outcomes.WithLabelValues(kind, task, outcome).Inc()
	a.durations.WithLabelValues(kind, task).Observe(took.Seconds())
}

// Stats returns the attempts of each task that has had any.
func (a *Attempts) Stats() []apitypes.CallStats {
	var list []apitypes.CallStats
	for _, task := range a.declared {
		c := apitypes.CallStats{Kind: task.Kind, Method: task.Name, Results: map[string]uint64{}}
		var times dto.Metric
		m, ok := a.durations.WithLabelValues(task.Kind, task.Name).(prometheus.Metric)
		if !ok || m.Write(&times) != nil || times.GetHistogram().GetSampleCount() == 0 {
			continue
		}
		c.Seconds.Count = times.GetHistogram().GetSampleCount()
		c.Seconds.Sum = times.GetHistogram().GetSampleSum()
		for _, b := range times.GetHistogram().GetBucket() {
			c.Seconds.Bounds = append(c.Seconds.Bounds, b.GetUpperBound())
			c.Seconds.Counts = append(c.Seconds.Counts, b.GetCumulativeCount())
		}
		for _, outcome := range outcomes {
			var read dto.Metric
			if a.outcomes.WithLabelValues(task.Kind, task.Name, outcome).Write(&read) == nil && read.GetCounter().GetValue() > 0 {
				c.Results[outcome] = uint64(read.GetCounter().GetValue())
			}
		}
		list = append(list, c)
	}
	return list
}

// tasksCollector exports the attempts that ended, and the tasks that have not.
type tasksCollector struct {
	attempts *Attempts
	status   *status.Reader
	open     *prometheus.Desc
}

func newTasksCollector(cfg *Config) *tasksCollector {
	return &tasksCollector{
		attempts: cfg.Attempts, status: cfg.Status,
		open: desc("tasks", "Tasks on this node: running, waiting for a limit, retrying after a failure, "+
			"finishing for another master, or stuck after their context ended.", "kind", "task", "state"),
	}
}

// Describe implements prometheus.Collector.
func (c *tasksCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- c.open
	c.attempts.outcomes.Describe(ch)
	c.attempts.durations.Describe(ch)
}

// Collect implements prometheus.Collector.
func (c *tasksCollector) Collect(ch chan<- prometheus.Metric) {
	c.attempts.outcomes.Collect(ch)
	c.attempts.durations.Collect(ch)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	view, err := c.status.Tasks(ctx, apitypes.TaskQuery{})
	if err != nil {
		return // a gap is more accurate than 0
	}
	counts := map[[2]string]apitypes.TaskStates{}
	for _, count := range slices.Concat(c.attempts.declared, view.Counts) {
		counts[[2]string{count.Kind, count.Name}] = count.TaskStates
	}
	for name, s := range counts {
		for state, n := range map[string]uint64{
			apitypes.TaskRunning: s.Running, apitypes.TaskWaiting: s.Waiting,
			apitypes.TaskRetrying: s.Retrying, apitypes.TaskFinishing: s.Finishing,
			apitypes.TaskStuck: s.Stuck,
		} {
			ch <- gaugeOf(c.open, float64(n), name[0], name[1], state)
		}
	}
}
