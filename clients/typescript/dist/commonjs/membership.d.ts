import { RingmasterError } from "./error.js";
import { type Message, type Socket } from "./socket.js";
import type { Token } from "./token.js";
/** What is known about a membership. Each change creates a new object. */
export interface PresenceState {
    /** Whether the client is a member, and can exchange broadcasts now. */
    readonly connected: boolean;
    /** The ID under which the actor and other members know this client. It stays while the client reconnects. */
    readonly id?: string | undefined;
    /** The names of the broadcasts that the member may send, and of those that it gets. */
    readonly send: readonly string[];
    readonly listen: readonly string[];
    /** Why the client is not connected, or else why a node has refused a broadcast. */
    readonly error?: RingmasterError | undefined;
}
export declare const absent: PresenceState;
/** What the memberships of a client share. */
export declare class Memberships {
    #private;
    readonly socket: Socket;
    readonly token: Token;
    /** Those that are in use, by actor. */
    readonly byActor: Map<string, Membership>;
    /** Counts the requests to join. */
    attempts: number;
    constructor(socket: Socket, token: Token);
    of(actor: string): Membership;
    /** Sends a broadcast once the rate allows it, unless a newer one with the same key replaces it. */
    pace(key: string, send: () => void): void;
}
/** Keeps a client in one actor while some code wants that. */
declare class Membership {
    #private;
    state: PresenceState;
    constructor(all: Memberships, actor: string);
    join(request: string, holder: (state: PresenceState) => void): () => void;
    listen(listener: (message: Message) => void): () => void;
    /** Starts again for another user. The previous user's connection has ended. */
    reset(): void;
    retryIfForbidden(): void;
    broadcast(name: string, data: string): void;
}
export {};
