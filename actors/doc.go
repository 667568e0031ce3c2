// Package actors is the API for writing actors and calling them.
//
// An actor has a kind, a key and a protobuf state, and handles one command at a time. A cluster of
// nodes replicates its state and runs the actor on one node. Actors need not be created: each key
// starts with the empty state.
//
// # Names for programs
//
// A first program needs only the first five groups, and the next section shows how they fit together. Names that only
// the engine uses are listed apart, under "Names for the engine".
//
//   - Declare methods: [NewCommand], [NewInternalCommand], [NewQuery], [Command], [Query].
//   - Define a behavior: [Define], [On], [Read], [Behavior], [Option].
//   - Write handlers: [Tx], [View], [Reject], [ActorID], [Caller], [Turn], [Reader].
//   - Call actors: [Client], [CommandOption], [Idempotent], [WithReceipt], [Receipt], [QueryOption], [MaxLag],
//     [WithReadInfo], [ReadInfo].
//   - Handle errors: [Error], [Code], [CodeOf], [CodeName], [RejectionOf], [Request], [ErrDiskFull].
//   - Wrap all handlers of a kind: [Around], [Call], [Next].
//   - Store growing data: [NewBucket], [Bucket], [OrderedKey], [KeyNumber].
//   - Send to other actors: [SendOption], [Atomic], [ReplyTo], [IfRejected], [CorrelationID].
//   - Read other actors: [Answer], [ReadTogether], [BoundQuery], [AnyQuery].
//   - Set timers: [In], [At], [Every], [Cron], [Named], [Schedule].
//   - Handle missed timers: [OnDowntime], [DowntimePolicy], [FireOnce], [Skip], [All], [AtMost].
//   - Define tasks: [NewTask], [Task], [Do], [DoWith], [TaskPolicy], [UnlimitedAttempts], [Limit], [LimitBy],
//     [TaskLimit], [Reports].
//   - Start tasks: [Taker], [TaskOption], [IfFailed], [OnProgress], [Labeled].
//   - Write a task's function: [RunningTask], [TaskInfo], [Permanent], [Report], [LastReport].
//   - Tell a task's failures apart: [FailureError], [FailureTimeout], [FailurePanic].
//   - Publish and subscribe: [NewTopic], [Topic].
//   - Watch other actors: [Notice], [Gone], [Failing], [Recovered], [Refused].
//   - Follow events: [Watch], [Event], [Position], [FromStart], [FromNow], [PublicEvent].
//   - Serve connected clients: [Presence], [Rights], [Member], [Members], [MemberCount], [NewBroadcast], [Broadcast].
//   - Handle a client's departure: [Departure], [Closed], [TimedOut], [Revoked], [Dismissed].
//   - Find, inspect and delete actors: [Directory], [Index], [List], [Count], [Find], [CountWhere], [Inspect],
//     [Delete].
//   - List actors page by page: [ListStates], [ListQuery], [Where], [StatePage], [Listed], [ListPage].
//   - Change the state's format: [Version], [Upgrade].
//   - Control an actor's lifetime: [IdleAfter], [ExpireAfter], [OnActivate], [OnPassivate].
//   - Control what clients can call: [Internal], [Serve], [DefaultKeyHeader].
//   - Change limits: [MaxState], [MaxReply], [MaxValue], [MaxEffects], [MaxTimers], [TurnLimit], [StateBytesWarn].
//   - Cache a computed value: [NewDerived], [Derived].
//   - Trace and debug: [StartSpan], [Span], [KeepInputs].
//   - Validate names: [ValidateKind], [ValidateKey].
//   - Wrap a client: [Invocation], [LiveCursor], [Together], [TogetherMethod].
//
// Constants whose names start with Code are the values of [Code]. Those whose names end in Max are limits and their
// defaults.
//
// # From Define to a running node
//
// First, declare a token for each method. A token has the method's name and message types but no
// code, so callers need nothing else. A [Command] can change its actor; a [Query] only reads it.
//
//	var (
//		add = actors.NewCommand[*pb.AddRequest, *pb.Count]("counter", "Add")
//		get = actors.NewQuery[*pb.GetRequest, *pb.Count]("counter", "Get")
//	)
//
// Second, [Define] the behavior: the code of all actors of one kind. [On] and [Read] give each
// token its handler. Here the state is a pb.Counter.
//
//	func counter() *actors.Behavior {
//		return actors.Define("counter",
//			actors.On(add, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
//				if m.Delta < 0 {
//					return nil, actors.Reject("negative", "%s only counts up", tx.Actor())
//				}
//				tx.State.Value += m.Delta
//				return &pb.Count{Value: tx.State.Value}, nil
//			}),
//			actors.Read(get, func(v actors.View[*pb.Counter], _ *pb.GetRequest) (*pb.Count, error) {
//				return &pb.Count{Value: v.State.Value}, nil
//			}),
//		)
//	}
//
// Third, start a node that serves the behavior, with package cluster. This node keeps its data in
// memory and lets the system choose its ports. Set Config.Dir to store the data, and Config.Join to
// add the node to a cluster.
//
//	node, err := cluster.Start(ctx, cluster.Config{
//		Behaviors: []*actors.Behavior{counter()},
//		Listen:    "127.0.0.1:0", PeerListen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
//	})
//	if err != nil {
//		return err
//	}
//	defer node.Stop(ctx)
//	<-node.Ready()
//
// Finally, call an actor by its key. When Call returns without an error, the change is committed.
//
//	count, err := add.Call(ctx, node.Client(), "page-42", &pb.AddRequest{Delta: 3})
//
// Most programs leave the third step to package cmd: a main function that calls cmd.Main(counter())
// has the whole command line, including 'dev', 'node' and 'call'. Other processes call the actors
// through package cluster/client, HTTP or gRPC. Package actorstest runs behaviors in unit tests,
// and 'ringmaster new' creates a project with all of these parts.
//
// # Turns
//
// A turn is one command handled by one actor. It is atomic:
//
//  1. The handler sees the state as the previous successful turn left it, and no change of a failed turn.
//  2. Its changes to [Tx.State] and all effects that it requests through its Tx are committed
//     together, if and only if it returns no error.
//  3. [Reject] is a durable answer: a caller that repeats the request gets the same rejection. Any
//     other error or a panic is a failure. Rejections and failures change nothing, except that
//     a timer counts as fired if its turn is rejected.
//  4. The handler runs on the master of the actor's partition. Its effects are replicated, not
//     the command, so it may use [Tx.Now] and [Tx.Rand].
//  5. The turns of one actor never overlap.
//
// A handler must not block, start goroutines or keep the Tx. A Tx is not a [Client]: code that
// waits for another actor during a turn does not compile, so actors cannot deadlock. [Query.Ask]
// reads another actor without blocking: the handler runs again when the answer has arrived.
//
// [Around] wraps all handlers of a kind, for checks of the caller, validation and logging. Its function
// is part of the turn, so the same rules apply.
//
// # Effects
//
//   - [Command.Send] sends a command to another actor, exactly once and in order for each pair
//     of actors. [ReplyTo] delivers the reply to the sender, and [IfRejected] handles a
//     rejection. With [Atomic], the turn and the command take effect together. [Query.Send] queries
//     another actor.
//   - [Command.Forward] makes an atomic send whose reply becomes that of the turn.
//   - [Command.Schedule] sets a durable timer, which fires exactly once each time it is due.
//     [Schedule] declares a timer that exists from the start.
//   - [Bucket.Put] writes an entry of an ordered map on disk, the place for data that grows.
//     Only the entries that a turn touches are read and replicated, whereas the state is
//     encoded and compared as a whole.
//   - [Task.Go] starts a task: a function that is slow or has external side effects. A task runs
//     outside of any turn, at least once, and its result comes back as a command. [DoWith] adds retries
//     and a timeout.
//   - [Topic.Publish] sends a message to all actors that have called [Topic.Subscribe].
//   - [Tx.Watch] asks for a [Notice] when another actor is gone or failing.
//   - [Tx.Emit] emits an event for clients.
//   - [Broadcast.Send] reaches the actor's connected members; see [Presence].
//   - [Tx.Delete] deletes the actor. [Tx.Erase] also removes its data from all files.
//
// These methods return no errors. If an effect is impossible, such as a send to an invalid key,
// the handler ends at once and the turn fails with an error that gives the reason. Options of
// [Define] change the limits: [MaxState], [MaxReply], [MaxValue], [MaxEffects], [MaxTimers] and
// [TurnLimit].
//
// # Actors that work together
//
// A send with [Atomic] makes a transaction: the turn and the receiver's command take effect together, or
// neither does. This account pays other accounts and never creates or loses money, whatever fails:
//
//	var (
//		Open    = actors.NewCommand[*pb.OpenRequest, *pb.Funds]("account", "Open")
//		Pay     = actors.NewCommand[*pb.TransferRequest, *pb.Funds]("account", "Pay")
//		Credit  = actors.NewInternalCommand[*pb.Amount, *pb.Funds]("account", "Credit")
//		Balance = actors.NewQuery[*pb.BalanceRequest, *pb.Funds]("account", "Balance")
//	)
//
//	func Behavior() *actors.Behavior {
//		return actors.Define("account",
//			actors.On(Open, func(tx *actors.Tx[*pb.Account], m *pb.OpenRequest) (*pb.Funds, error) {
//				tx.State.Open, tx.State.Balance = true, tx.State.Balance+m.Deposit
//				return &pb.Funds{Balance: tx.State.Balance}, nil
//			}),
//			actors.On(Pay, func(tx *actors.Tx[*pb.Account], m *pb.TransferRequest) (*pb.Funds, error) {
//				if m.Amount <= 0 || m.Amount > tx.State.Balance {
//					return nil, actors.Reject("insufficient_funds", "%s has %d", tx.Actor(), tx.State.Balance)
//				}
//				if m.To == tx.Actor().Key {
//					return nil, actors.Reject("same_account", "%s can't pay itself", tx.Actor())
//				}
//				tx.State.Balance -= m.Amount
//				Credit.Send(tx, m.To, &pb.Amount{Amount: m.Amount}, actors.Atomic())
//				return &pb.Funds{Balance: tx.State.Balance}, nil
//			}),
//			actors.On(Credit, func(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
//				if !tx.State.Open {
//					return nil, actors.Reject("not_open", "%s was never opened", tx.Actor())
//				}
//				tx.State.Balance += m.Amount
//				return &pb.Funds{Balance: tx.State.Balance}, nil
//			}),
//			actors.Read(Balance, func(v actors.View[*pb.Account], _ *pb.BalanceRequest) (*pb.Funds, error) {
//				return &pb.Funds{Balance: v.State.Balance}, nil
//			}),
//		)
//	}
//
// If Credit rejects, the caller of Pay gets that rejection, and both accounts stay as they were.
// Clients can't call Credit, whose token comes from [NewInternalCommand]. Package examples/bank has the
// full version, and also the form without a transaction, in which [IfRejected] undoes the debit.
//
// A handler has returned before its receivers run, so it can't read their replies. To give the caller a
// receiver's reply, it returns the result of [Command.Forward]:
//
//	return Reserve.Forward(tx, m.Show, m)
//
// # Queries
//
// A query's handler gets a [View] and only reads state and buckets. The reply reflects every
// command that was acknowledged before the query started, unless [MaxLag] allows an older
// state. [ReadTogether] queries several actors as of one moment.
//
// [Query.Live] yields a query's reply again whenever it changes, and [Query.WaitUntil] waits for a
// reply that meets a condition, such as the end of a task that a command has started.
//
// # Errors
//
// A failed call returns an [*Error]. Its [Code] says whether the command ran, and whether a
// retry is safe; see [CodeOf] and [RejectionOf].
//
// # Versions
//
// You can add fields to the state at any time. If its meaning changes, raise [Version], and convert
// old states with [Upgrade], which runs when an actor is next activated. Fields that this version
// does not know are kept.
//
// # Names for the engine
//
// The engine is the part of a node that stores, replicates and runs actors. It lives in other packages, so this package
// exports the following names for it. Programs don't need them, and the comment of each says so.
//
//   - Run an actor: [Activation], [Stored], [Buckets], [Input], [Effects], [CanceledTask], [Execution], [ForLibrary].
//   - Describe a behavior: [Method], [WorkMethod], [Service], [ServiceMethod], [ParseService], [Describe],
//     [DescribeMessage], [Nearest].
//   - Convert replies and errors: [FromReply], [ToReply], [ReceiptOf], [OutcomeError], [ErrorText].
//   - Record traces: [Tracer], [TraceSpan], [EndSpan], [SpanKind], [SpanInternal], [SpanClient], [SpanServer],
//     [SpanConsumer].
//   - Recognize the cluster's own kinds: [ReservedKind], [SystemKind], [SubscriptionKind].
//
// Four types for programs also have methods for the engine: [Behavior], [Invocation], [ListQuery] and [Request]. The
// comment of each type says which methods are for the engine.
//
// [Behavior.Activate] loads an actor into memory. [Activation.Command] and [Activation.Query] run its handlers, and
// [Activation.Taken] confirms that the effects of its turns are stored. A Behavior with its methods and tasks is
// immutable and safe for concurrent use. Only one goroutine at a time may use an Activation.
package actors
