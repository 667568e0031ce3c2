/** A token or a ticket, or a function that gets a new one. */
export type TokenSource = string | TokenFunction;
type TokenFunction = (signal: AbortSignal) => string | Promise<string>;
/** Keeps a token until 80% of its lifetime has passed, or a node has refused it. */
export declare class Token {
    #private;
    /** When the next request renews the token. */
    renewAt: number;
    /** Counts the calls of `set`. */
    generation: number;
    /** The newest token of the current source, even if a node has refused it. */
    newest: string | undefined;
    /** Runs before any request gets the token of another user. */
    onUserChange: () => void;
    constructor(source: TokenSource | undefined);
    /** Replaces the source, and forgets its token. */
    set(source: TokenSource | undefined): void;
    /** Returns the token, or "" if there is none. Concurrent requests share one renewal. */
    get(): Promise<string>;
    /** Whether a refused token can be replaced. */
    get renews(): boolean;
    /** Reports whether `get` would return an earlier result again. */
    isCurrent(text: string | undefined): boolean;
    /** Forgets a token that a node has refused. */
    discard(text: string | undefined): void;
}
/** Returns the issuer and the subject of a JWT. */
export declare function subjectOf(token: string): string | undefined;
/** Returns equal texts for tokens that are known to belong to one user. */
export declare function userOf(token: string): string;
export {};
