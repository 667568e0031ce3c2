/** A token or a ticket, or a function that gets a new one. */
export type TokenSource = string | ((signal: AbortSignal) => string | Promise<string>);
/** Keeps a token until 80% of its lifetime has passed, or a node has refused it. */
export declare class Token {
    #private;
    /** When the next request renews the token. */
    renewAt: number;
    constructor(source: TokenSource | undefined);
    /** Returns the token, or "" if there is none. Concurrent requests share one renewal. */
    get(): Promise<string>;
    /** Whether a refused token can be replaced. */
    get renews(): boolean;
    /** Reports whether `get` would return an earlier result again. */
    isCurrent(text: string | undefined): boolean;
    /** Forgets a token that a node has refused. */
    discard(text: string | undefined): void;
}
