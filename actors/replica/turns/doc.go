// Package turns is part of the engine: it runs the handlers of actors. The same code serves commands and
// queries on a master, and queries on the committed state of any replica.
//
// It guarantees:
//
//  1. The turns of a batch run one at a time, in order. Each sees the state that the previous turn left.
//  2. A handler's panic never leaves the package. It ends the batch and discards the activation. The remaining
//     turns are marked as not run.
//  3. After a send has failed, later sends from the same actor in that batch do not run.
//  4. Nothing is stored or sent here. The effects stay in the batch, for the replica to commit.
//  5. User code that is held for crashing nodes does not run; see [Turn.Refusal].
//
// It assumes that an actor has only one batch at a time, and that the replica leaves a running batch alone,
// except for the methods that any goroutine may call.
//
// A batch takes these steps:
//
//  1. The replica collects an actor's requests in a [Batch] and passes it to [Config.Run].
//  2. An executor runs it on the loop or, if [Costs] expects it to be slow, on one of the [Workers].
//  3. [Runner.Run] activates the actor if necessary, runs the turns, and leaves the results in the batch.
//  4. The batch returns to the replica as a message.
//
// The other types track which actors are active and which may be passivated ([Pool]), how long a failing actor
// backs off ([Backoff]), and which requests are quarantined ([Failures]).
package turns
