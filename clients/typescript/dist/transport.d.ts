import { Failure } from "./attempt.js";
import { type Problem } from "./error.js";
import { Owner } from "./owner.js";
import { Socket, type SocketClass } from "./socket.js";
import { type Start } from "./starts.js";
import { Token, type TokenSource } from "./token.js";
/** The options of `connect`. */
export interface Options {
    /** The URLs of some nodes, or of a load balancer. */
    nodes: readonly string[];
    /**
     * A token or a ticket. A function is called again after 80% of a JWT's lifetime, and when a node refuses the token.
     * Each user has separate idempotency keys, so a call ends as `canceled` rather than continue with a JWT of another subject.
     * Other tokens don't show their user: a command that may have run is repeated only with the same token.
     */
    token?: TokenSource | undefined;
    /** The default of `RequestOptions.timeout`. */
    timeout?: number | undefined;
    /**
     * Replaces the runtime's class. With `false`, the client uses only HTTP, and has no presence or events.
     *
     * The client opens its socket for the first subscription, or when calls follow each other closely. An unused socket closes after
     * 30 s in a browser, and after 250 ms elsewhere. On a slow link, a reply may take as long as its call's timeout.
     *
     * Requests above 32 KiB, calls that the socket's node can't serve, and all calls while a result is overdue use HTTP.
     * If a proxy blocks the socket, live queries use HTTP after at most a second, with one connection for each 250,
     * and presence and events report `unreachable` while the client keeps trying.
     */
    WebSocket?: SocketClass | false | undefined;
}
/** The options of every request. */
export interface RequestOptions {
    /**
     * How long to retry, in milliseconds: 30 s by default, and at most 30 minutes. The time includes a device's sleep.
     * A retry waits as long as a node or a proxy's `Retry-After` asks.
     */
    timeout?: number | undefined;
    /** Ends the request. A command may still take effect. */
    signal?: AbortSignal | undefined;
}
interface Request extends RequestOptions {
    /** Without a body, the request is a GET. */
    body?: string | undefined;
    /** Every command has a key. */
    idempotencyKey?: string | undefined;
    maxLag?: number | undefined;
    /** Set for the call of an actor. */
    target?: {
        kind: string;
        key: string;
        method: string;
    };
    /** Where to ask for a command's outcome. */
    outcomePath?: string | undefined;
}
/** Sends requests to one node, and moves on to the next when it fails. */
export declare class Transport {
    #private;
    readonly nodes: string[];
    readonly token: Token;
    readonly socket: Socket;
    /** The subscriptions to events that have no position yet. */
    readonly starts: Set<Start>;
    /** The node in use. */
    node: string;
    constructor({ nodes, token, timeout, WebSocket }: Options);
    /** Moves on from a node that has failed, unless another request already has. A busy node stays in use. */
    leave(node: string, problem: Problem): void;
    after(node: string): string;
    /** Returns the JSON of a response. All attempts of a command have the same key, so it takes effect once. */
    request<T>(path: string, request: Request): Promise<T>;
    /** Sends one request, and returns a successful response. It throws if the connection fails. */
    open(node: string, path: string, body: string | undefined, headers: Record<string, string>, signal: AbortSignal, inTime?: () => boolean, owner?: Owner): Promise<Response | Failure>;
    /** Handles a node's error for a request with a token. */
    refusal(problem: Problem, token: string | undefined, mayBeCopy?: boolean): Failure;
}
/** Describes the response of something other than a node. A proxy's error may pass. */
export declare function badResponse(node: string, { status, headers }: Response): Failure;
export {};
