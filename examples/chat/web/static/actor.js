// Calls and follows an actor from a browser: renews its ticket, and moves on when a node fails.
// Nothing here is specific to the chat.

/** @typedef {{ticket: string, kind: string, key: string, renewAt: number}} Ticket */

/** How long a node may take to answer before the next one is tried, in milliseconds. */
const patience = 10_000;
/** How long a command is retried, in milliseconds. Nodes remember its key for an hour. */
const retryFor = 60_000;

/** An error that a retry cannot fix. Its message is for the user. */
class Refusal extends Error {}

/** The nodes of a cluster, one of which is in use. */
export class Nodes {
  /** @param {string[]} urls */
  constructor(urls) {
    this.urls = urls;
    this.current = urls[Math.floor(Math.random() * urls.length)];
  }

  /** Moves on from a node that failed, unless another request already has. @param {string} url */
  leave(url) {
    if (url === this.current) this.current = this.urls[(this.urls.indexOf(url) + 1) % this.urls.length];
  }
}

export class Actor {
  /** @type {Ticket | undefined} */
  #ticket;

  /** @param {Nodes} nodes @param {string} ticketURL where the backend issues tickets for the actor */
  constructor(nodes, ticketURL) {
    this.nodes = nodes;
    this.ticketURL = ticketURL;
  }

  /**
   * Runs a command once. All attempts have the same idempotency key, so a lost reply is harmless.
   * @param {string} method
   * @param {object} request
   */
  async call(method, request) {
    const key = crypto.randomUUID();
    const deadline = Date.now() + retryFor;
    for (let failures = 1; Date.now() < deadline; failures++) {
      const node = this.nodes.current;
      try {
        const ticket = await this.#validTicket();
        const response = await fetch(methodURL(node, ticket, method), {
          method: "POST",
          headers: { Authorization: `Bearer ${ticket.ticket}`, "Content-Type": "application/json", "Idempotency-Key": key },
          body: JSON.stringify(request),
          signal: AbortSignal.timeout(patience),
        });
        const reply = await response.json();
        if (response.ok) return reply;
        if (![401, 429, 502, 503, 504].includes(response.status)) throw new Refusal(reply.message);
      } catch (error) {
        if (error instanceof Refusal) throw error;
      }
      await this.#recover(node, failures);
    }
    throw new Error("No node has confirmed the request. Check whether it took effect before you repeat it.");
  }

  /**
   * Follows a query until the signal aborts. Each reply is complete, so nothing is replayed or merged
   * after a reconnect.
   * @param {string} method
   * @param {object} request
   * @param {AbortSignal} signal
   * @param {(reply: any, node: string) => void} onReply
   * @param {() => void} [onDisconnect]
   */
  async follow(method, request, signal, onReply, onDisconnect) {
    let failures = 0;
    while (!signal.aborted) {
      const node = this.nodes.current;
      try {
        const ticket = await this.#validTicket();
        const query = new URLSearchParams({ request: JSON.stringify(request), ticket: ticket.ticket });
        await stream(`${methodURL(node, ticket, method)}/live?${query}`, ticket.renewAt, signal, (reply) => {
          failures = 0;
          onReply(reply, node);
        });
      } catch {
        if (signal.aborted) return;
        onDisconnect?.();
        await this.#recover(node, ++failures);
      }
    }
  }

  /** Returns a ticket, and renews it after 80% of its lifetime. @returns {Promise<Ticket>} */
  async #validTicket() {
    if (this.#ticket && Date.now() < this.#ticket.renewAt) return this.#ticket;
    const response = await fetch(this.ticketURL, { method: "POST", signal: AbortSignal.timeout(patience) });
    if (response.status === 401) location.reload(); // shows the login
    if (!response.ok) throw new Error(await response.text());
    const { ticket, kind, key, seconds } = await response.json();
    return (this.#ticket = { ticket, kind, key, renewAt: Date.now() + seconds * 800 });
  }

  /** Picks the next node, and waits with backoff and jitter. @param {string} node @param {number} failures */
  async #recover(node, failures) {
    this.nodes.leave(node);
    // EventSource hides the status. If every node has failed, the ticket may be the cause.
    if (failures % this.nodes.urls.length === 0) this.#ticket = undefined;
    await new Promise((resolve) => setTimeout(resolve, Math.min(100 * 2 ** failures, 5000) * (0.5 + Math.random() / 2)));
  }
}

/** @param {string} node @param {Ticket} ticket @param {string} method */
function methodURL(node, ticket, method) {
  return `${node}/v1/actors/${ticket.kind}/${encodeURIComponent(ticket.key)}/${method}`;
}

/**
 * Reads one stream. It resolves at the time `until` or when the signal aborts, and rejects on a failure.
 * @param {string} url
 * @param {number} until
 * @param {AbortSignal} signal
 * @param {(reply: any) => void} onReply
 */
async function stream(url, until, signal, onReply) {
  signal.throwIfAborted();
  const source = new EventSource(url);
  const ended = new AbortController();
  let silence, renewal;
  try {
    await new Promise((resolve, reject) => {
      signal.addEventListener("abort", resolve, { signal: ended.signal });
      renewal = setTimeout(resolve, until - Date.now());
      const timer = (silence = setTimeout(reject, patience));
      source.onmessage = (event) => {
        clearTimeout(timer);
        onReply(JSON.parse(event.data));
      };
      // Left alone, EventSource would return to the same node with the same ticket.
      source.onerror = reject;
    });
  } finally {
    source.close();
    ended.abort();
    clearTimeout(silence);
    clearTimeout(renewal);
  }
}
