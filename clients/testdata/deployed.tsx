// The page of pages_test.go. It fetches the name and the arguments of a function, and posts its result.
import { connect, type Options } from "@ringmaster/client";
import { useEvents } from "@ringmaster/client/react";
import { Activity } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { api } from "./api.js";

const browser = location.search.slice(1);
const ticketOf = (user: string) => async () => (await fetch(`/room-ticket/${user}/3600`)).text();

/** Returns a client that counts its sockets. */
function open(options?: Partial<Options>) {
  class Counted extends WebSocket {
    constructor(url: string) {
      super(url);
      counting.sockets++;
    }
  }
  const client = connect(api, { nodes: ["/rm"], timeout: 240_000, token: ticketOf("ann"), WebSocket: Counted, ...options });
  const counting = Object.assign(client, { sockets: 0 });
  return counting;
}

const client = open();
const room = (name: string, of = client) => of.actor("room", `open/${browser}/${name}`);

async function until(holds: () => unknown): Promise<void> {
  while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, 50));
}

async function join(name: string, member = client): Promise<string> {
  const presence = room(name, member).presence();
  presence.join(() => {});
  await until(() => presence.state.connected);
  return "joined";
}

/** Returns a room's log, once it has some entries. */
async function log(name: string, entries: string): Promise<string> {
  const observed = room(name, open({ WebSocket: false }));
  await until(async () => (await observed.call("Log")).split(" ").length > Number(entries));
  return observed.call("Log");
}

/** Returns only if the browser restores this page from its cache. */
function navigate(go: () => void): Promise<string> {
  go();
  return new Promise((resolve) => addEventListener("pageshow", () => resolve("restored")));
}

async function firstEvent(): Promise<string> {
  const news = room("first", open());
  let told = false;
  const tell = () => {
    told = true;
  };
  const stop = news.events(["state.Leaf"]).subscribe(tell, { onGap: tell });
  await news.call("Say");
  await until(() => told);
  stop();
  return "told";
}

async function activity(): Promise<string> {
  const news = room("activity");
  const texts: string[] = [];
  function Reader() {
    useEvents(news.events(["state.Leaf"], { from: "start" }), ({ data }) => texts.push(data.text));
    return null;
  }
  const root = createRoot(document.getElementById("root") as HTMLElement);
  for (const text of ["before", "hidden", "after"]) {
    const mode = text === "hidden" ? "hidden" : "visible";
    flushSync(() =>
      root.render(
        <Activity mode={mode}>
          <Reader />
        </Activity>,
      ),
    );
    await news.call("Say", { text });
    if (mode === "visible") await until(() => texts.includes(text));
  }
  root.unmount();
  return texts.join();
}

async function signOut(name: string): Promise<string> {
  const query = room(name).query("Log");
  const stop = query.subscribe(() => {});
  await until(() => query.state.data);
  client.setToken(undefined);
  const { data } = query.state;
  stop();
  return data ?? "no data";
}

async function signIn(user: string): Promise<string> {
  client.setToken(ticketOf(user));
  return "signed in";
}

/** Gets 600 kB in several ways at once, and returns the number of sockets that each has needed. */
async function slowTransfers(token: string, broadcasts: string): Promise<string> {
  const plainString = "é€😀x".repeat(60_000);
  const [live, call, listener] = [open({ token }), open({ token }), open()];
  const http = open({ token, WebSocket: false });
  await http.actor("store", browser).call("Set", { plainString });
  const members = { live, call, listener };
  for (const [name, member] of Object.entries(members)) await join(name, member);
  for (const member of Object.values(members)) member.sockets = 1;
  const values = live.actor("store", browser).query("Get").follow();
  const [, ...replies] = await Promise.all([
    hear(listener, Number(broadcasts)),
    values.next().then(({ value }) => value),
    call.actor("store", browser).call("Get"),
    http.actor("store", browser).call("Get"),
  ]);
  await values.return(undefined as never);
  if (replies.some((reply) => reply.plainString !== plainString)) return "a reply has changed";
  // The end of a socket would arrive after its last message.
  for (const [name, member] of Object.entries(members)) await room(name, member).call("Log");
  return `live: ${live.sockets}, call: ${call.sockets}, HTTP: ${http.sockets}, listener: ${listener.sockets}`;
}

/** Sends broadcasts of 4 kB faster than they return, and waits for the last one. */
async function hear(member: typeof client, count: number): Promise<void> {
  const presence = room("listener", member).presence();
  let heardLast = false;
  presence.listen("Cursor", ({ text }) => {
    heardLast ||= text === "last";
  });
  let sent = 0;
  const sender = setInterval(() => presence.broadcast("Cursor", { text: sent++ < count ? "x".repeat(3900) : "last" }), 15);
  await until(() => heardLast);
  clearInterval(sender);
}

/** Counts the handshakes while clients try several times to connect. */
async function handshakesWhileDown(name: string): Promise<string> {
  await until(() => room(name).presence().state.error);
  const before = client.sockets;
  const fresh = open();
  const presence = room(name, fresh).presence();
  const leave = presence.join(() => {});
  await until(() => presence.state.error);
  leave();
  return String(client.sockets - before + fresh.sockets - 1); // a first attempt can't know of the outage
}

const orders: Record<string, (...args: string[]) => Promise<string>> = {
  join: (name) => join(name),
  visit: (url) => navigate(() => location.assign(url)),
  back: () => navigate(() => history.back()),
  log,
  firstEvent,
  activity,
  signOut,
  signIn,
  slowTransfers,
  handshakesWhileDown,
};

addEventListener("load", async () => {
  for (let body = "loaded"; ;) {
    const order: string[] | null = await (await fetch(`/next/${browser}`, { method: "POST", body })).json();
    body = order ? await orders[order[0]](...order.slice(1)).catch(String) : "";
  }
});
