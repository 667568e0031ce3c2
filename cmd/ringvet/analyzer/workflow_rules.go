package analyzer

// The rules that only workflows have.
const (
	stepOrder     ruleName = "map-order/steps"
	unsorted      ruleName = "map-order/values"
	deferring     ruleName = "defer-and-recover/defer"
	recovering    ruleName = "defer-and-recover/recover"
	nameTwice     ruleName = "step-names/twice"
	nameInLoop    ruleName = "step-names/loop"
	endless       ruleName = "endless-loops"
	zeroTimeout   ruleName = "timeouts"
	lostContinue  ruleName = "continue"
	ignoredTimer  ruleName = "ignored-futures/timer"
	ignoredSignal ruleName = "ignored-futures/signal"
	ignoredQuery  ruleName = "ignored-futures/query"
)

// inWorkflows is the scope of the functions of workflows.
var inWorkflows = &scope{"a workflow", workflowRules}

// workflowRules holds the rules of workflows.
var workflowRules = map[ruleName]rule{
	goroutines: {
		"every replay starts it again, and it cannot run steps",
		"start several steps, then wait with workflow.All or workflow.First",
	},
	waiting: {
		"it blocks the run in every replay, and the turn is aborted after its time limit",
		"wait with r.Sleep, Signal.Receive, workflow.All or workflow.First; a workflow needs no locks",
	},
	shared: {
		"every replay repeats the change, which is not replicated and races with other runs",
		"use a local variable, or change an actor with workflow.Call",
	},
	networkAndFiles: {
		"every replay repeats it, and may get another result",
		"do it in a task, and run that with workflow.Task",
	},
	printing: {
		"every replay repeats the output",
		"log with r.Logger()",
	},
	process: {
		"it concerns the process, and a replay may run in another",
		"do it in a task, and run that with workflow.Task",
	},
	clock: {
		"every replay sees another time",
		"use r.Now()",
	},
	timers: {
		"it is lost when the function waits, and every replay starts another",
		"use r.Sleep or r.Timer",
	},
	randomness: {
		"every replay gets other values",
		"use r.Rand(), or derive IDs from r.ID(); create secrets in a task",
	},
	calls: {
		"every replay repeats the call, and blocks until its reply",
		"use workflow.Call, workflow.Query or workflow.Child",
	},
	taskContext: {
		"only the function of a task has a task's context",
		"use it there, and return what the workflow needs as the task's result",
	},
	stepOrder: {
		"every replay has another order, which does not fit the journal",
		"range over slices.Sorted(maps.Keys(m))",
	},
	unsorted: {
		"every replay has another order, and so other values",
		"sort the result, or range over slices.Sorted(maps.Keys(m))",
	},
	encodedOrder: {
		"every replay has another order, and so other bytes",
		"use encoding/json/v2 with json.Deterministic(true)",
	},
	deferring: {
		"it runs at every wait, not only at the end",
		"call it before the return, or register a compensation with r.Compensate",
	},
	recovering: {
		"it also catches the panic with which the function waits",
		"remove it: a panic parks the run until the code is fixed",
	},
	nameTwice: {
		"a round can use a name only once, so the run is parked",
		"give each step its own name",
	},
	nameInLoop: {
		"a round can use a name only once, so the second iteration parks the run",
		`add the index or key to the name, as in fmt.Sprintf("charge %d", i)`,
	},
	endless: {
		"the journal grows until the run is parked",
		"run one iteration per round, and end it with return Workflow.Continue(r, next)",
	},
	zeroTimeout: {
		"it can become 0, which means no timeout, so the run would wait forever",
		"pass the deadline to Signal.ReceiveUntil",
	},
	lostContinue: {
		"the next round starts only if the function returns it",
		"write return in front of the call",
	},
	ignoredTimer: {
		"the function continues at once",
		"use r.Sleep, or call Get on the future",
	},
	ignoredSignal: {
		"it takes a signal only while the function waits for the future",
		"use Signal.Receive, or call Get on the future",
	},
	ignoredQuery: {
		"a query has no effect but its reply",
		"call Get on the future",
	},
}
