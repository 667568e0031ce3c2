// What a socket must do differently in a browser.

export const inBrowser = globalThis.location && !globalThis.process?.versions?.node;

const probeTimeout = 2500;

/**
 * Asks over HTTP whether a handshake would fail. Browsers delay each handshake after a failed one (RFC 6455, 7.2.3), Firefox by
 * up to a minute. Silence proves nothing: other requests may have all of the browser's connections.
 */
export async function isDown(url: string): Promise<boolean> {
  const signal = AbortSignal.timeout(probeTimeout);
  try {
    const response = await fetch(url, { signal, cache: "no-store", redirect: "manual" });
    return response.status >= 500;
  } catch {
    return !signal.aborted;
  }
}

/**
 * Calls `hide` when the browser keeps the page for its back button, until the signal aborts. Such a page runs no code, but its
 * connections stay open. `hide` gets a promise of the page's return.
 */
export function whenCached(signal: AbortSignal, hide: (shown: Promise<unknown>) => void): void {
  const listener = ({ persisted }: PageTransitionEvent) => {
    if (persisted) hide(new Promise((resolve) => addEventListener("pageshow", resolve, { once: true })));
  };
  globalThis.addEventListener?.("pagehide", listener, { signal });
}
