"use strict";
// What a socket must do differently in a browser.
Object.defineProperty(exports, "__esModule", { value: true });
exports.inBrowser = void 0;
exports.isDown = isDown;
exports.whenCached = whenCached;
exports.inBrowser = globalThis.location && !globalThis.process?.versions?.node;
const probeTimeout = 2500;
/**
 * Asks over HTTP whether a handshake would fail. Browsers delay each handshake after a failed one (RFC 6455, 7.2.3), Firefox by
 * up to a minute. Silence proves nothing: other requests may have all of the browser's connections.
 */
async function isDown(url) {
    const signal = AbortSignal.timeout(probeTimeout);
    try {
        const response = await fetch(url, { signal, cache: "no-store", redirect: "manual" });
        return response.status >= 500;
    }
    catch {
        return !signal.aborted;
    }
}
/**
 * Calls `hide` when the browser keeps the page for its back button, until the signal aborts. Such a page runs no code, but its
 * connections stay open. `hide` gets a promise of the page's return.
 */
function whenCached(signal, hide) {
    const listener = ({ persisted }) => {
        if (persisted)
            hide(new Promise((resolve) => addEventListener("pageshow", resolve, { once: true })));
    };
    globalThis.addEventListener?.("pagehide", listener, { signal });
}
