import { type Failure, type Timer } from "./attempt.js";
import { type Problem } from "./error.js";
import type { Owner } from "./owner.js";
import type { Transport } from "./transport.js";
/** The class WebSocket of a runtime, or of a package such as ws. */
export type SocketClass = new (url: string) => {
    send(text: string): void;
    close(code?: number): void;
};
/** A message of a node. Each type has only some of the fields. */
export interface Message {
    type: string;
    id: number;
    error?: Problem;
    client?: string;
    caller?: string;
    heartbeat_ms: number;
    bytes_max: number;
    parts?: boolean;
    reply?: unknown;
    digest?: string;
    name: string;
    data: unknown;
    time: string;
    position: string;
    gap?: boolean;
    send?: string[];
    listen?: string[];
}
/** A request that each new connection repeats. */
export interface Subscription {
    /** Returns its JSON, without the braces and the ID, right before it is sent. */
    request(): string;
    receive(message: Message): void;
    /** Reports that there is no connection, after some failures in a row. */
    lost(problem: Problem, failures: number): void;
    /** Whether HTTP can serve it meanwhile. */
    hasFallback?: boolean;
    /** The socket sets these: the ID of its newest request, the timer for the next, and whether the next token repeats it. */
    id?: number;
    timer?: Timer;
    needsToken?: boolean;
}
export declare const tooLarge: Problem;
/** Keeps a connection to some node while it is in use. */
export declare class Socket {
    #private;
    /** The node of the connection, or of the next attempt. */
    node: string;
    /** The node's greeting, while the socket is connected. */
    hello: Message | undefined;
    constructor(transport: Transport, socketClass?: SocketClass | false | undefined);
    /** Sends a call to a node, and returns its result. It returns nothing if the call has not run, and needs HTTP. */
    call(node: string, fields: string, owner: Owner, signal: AbortSignal, alive: () => void): Promise<Message | Failure | undefined>;
    /** Sends a message, unless there is no connection, or the node would close it for the size. */
    send(id: number | undefined, fields: string): boolean;
    add(subscription: Subscription): void;
    /** Cancels a subscription, waits for its end, and reports whether a node has confirmed that. */
    remove(subscription: Subscription): Promise<boolean>;
    /** Gives the node a token from a new source. */
    renew(): void;
    /** Makes the previous user leave all actors. */
    signOut(): void;
    /** Sends a subscription that has ended again. */
    repeat(subscription: Subscription, delay: number): void;
    /** Repeats a subscription that has failed, at another node if that may help. It returns false if the problem is final. */
    retry(subscription: Subscription, problem: Problem, failures: number): boolean;
    /** Reports whether every node has failed. Until then, errors stay hidden, so that a failover shows none. */
    isLasting(failures: number): boolean;
}
