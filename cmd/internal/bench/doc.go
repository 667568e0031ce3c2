// Package bench implements 'ringmaster bench'. Each client sends its next command when the reply to
// the previous one arrives. Afterwards, [Run.Verify] reads every key back and compares it with the
// recorded outcomes, which shows whether an acknowledged command was lost or applied twice.
//
// [MeasureWorkflow] is the same for runs of a workflow, whose results it verifies as they arrive.
// [Transfers] measures transactions, and verifies that the balances add up.
//
// Every measurement uses new keys, so it assumes only that nobody else writes to them.
package bench
