export declare const inBrowser: boolean;
/**
 * Asks over HTTP whether a handshake would fail. Browsers delay each handshake after a failed one (RFC 6455, 7.2.3), Firefox by
 * up to a minute. Silence proves nothing: other requests may have all of the browser's connections.
 */
export declare function isDown(url: string): Promise<boolean>;
/**
 * Calls `hide` when the browser keeps the page for its back button, until the signal aborts. Such a page runs no code, but its
 * connections stay open. `hide` gets a promise of the page's return.
 */
export declare function whenCached(signal: AbortSignal, hide: (shown: Promise<unknown>) => void): void;
