// The chat's page. It shows what the live queries return, and writes text only through textContent.
import { connect } from "/ringmaster/dist/index.js";
import { api } from "./api.js";

/** @import { Actor } from "/ringmaster/dist/index.js" */
/** @import { Entry, Exchange, Kinds } from "./api.js" */

/** @param {string} selector @param {ParentNode} parent */
const $ = (selector, parent = document) => /** @type {HTMLElement} */ (parent.querySelector(selector));
const input = /** @type {HTMLTextAreaElement} */ ($("#question"));
const form = /** @type {HTMLFormElement} */ ($("#composer"));
const template = /** @type {HTMLTemplateElement} */ ($("#exchange"));

/** @type {Record<string, string>} */
const failures = { timeout: "The model took too long.", too_long: "The answer is too long." };

/** A window that types says so at most this often, in milliseconds. The notice lasts three times as long. */
const typingPeriod = 1000;

/** @type {{user: string, nodes: string[]}} */
const session = await (await fetch("/session")).json();
const client = connect(api, { nodes: session.nodes, token: getTicket, timeout: 60_000 });
/** @type {Entry[]} */
let entries = [];
/** The open conversation. @type {{id: string, actor: Actor<Kinds["conversation"]>, unfollow?: () => void, newest?: Exchange}} */
let open;

$(session.user ? "#app" : "#login").hidden = false;
if (session.user) start();

/** @param {AbortSignal} signal @returns {Promise<string>} */
async function getTicket(signal) {
  const response = await fetch("/ticket", { method: "POST", signal });
  if (response.status === 401) location.reload(); // shows the login
  return (await response.json()).ticket;
}

function start() {
  $("#user").textContent = session.user;
  client.actor("inbox", session.user).query("List").subscribe(({ data }) => {
    entries = data?.entries ?? [];
    showEntries();
  });
  addEventListener("hashchange", openConversation);
  openConversation();
  joinWindows();

  form.onsubmit = (event) => {
    event.preventDefault();
    ask();
  };
  input.onkeydown = (event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    form.requestSubmit();
  };
  $("#stop").onclick = () => command("Stop", { number: open.newest?.number });
  $("#retry").onclick = () => command("Retry", { number: open.newest?.number });
  $("nav").onclick = (event) => event.target instanceof HTMLAnchorElement && $("nav").hidePopover();
  for (const suggestion of $("#welcome").querySelectorAll("button")) {
    suggestion.onclick = () => {
      input.value = suggestion.textContent;
      ask();
    };
  }
}

/** Shows how many windows the user has open, and whether another one types in this conversation. */
function joinWindows() {
  const inbox = client.actor("inbox", session.user);
  inbox.query("Windows").subscribe(({ data }) => {
    const count = data?.count ?? 0;
    $("#windows").hidden = count < 2;
    setText($("#windows"), `Open in ${count} windows`);
  });

  const presence = inbox.presence();
  presence.join();

  let sentAt = -Infinity;
  input.oninput = () => {
    if (performance.now() - sentAt < typingPeriod) return;
    sentAt = performance.now();
    presence.broadcast("Typing", { id: open.id });
  };

  // A broadcast can be lost, so the notice ends by itself.
  let timer = 0;
  presence.listen("Typing", ({ id }, sender) => {
    if (sender.client === presence.state.id || id !== open.id) return;
    setText($("#typing"), `${sender.caller} is typing in another window…`);
    clearTimeout(timer);
    timer = window.setTimeout(() => setText($("#typing"), ""), 3 * typingPeriod);
  });
}

/** Opens the conversation in the URL, or a new one. Its actor is stored with the first question. */
function openConversation() {
  if (!/^#[a-z0-9-]{1,36}$/.test(location.hash)) history.replaceState(null, "", `#${crypto.randomUUID()}`);
  const id = location.hash.slice(1);
  open?.unfollow?.();
  open = { id, actor: client.actor("conversation", `${session.user}/${id}`) };
  $("#exchanges").replaceChildren();
  $("#error").textContent = "";
  $("#typing").textContent = "";
  $("#welcome").hidden = true;
  showStatus();
  showEntries();
  follow(1);
}

/**
 * Follows the exchanges from a number on. Only the newest one can change, so the page moves `from`
 * up to it. That keeps replies small, and also pages through a long conversation.
 * @param {number} from
 */
function follow(from) {
  open.unfollow?.();
  open.unfollow = open.actor.query("Read", { from }).subscribe(({ data, node }) => {
    showConnection(node ? new URL(node).host : "");
    if (!data) return;
    const { exchanges } = data;
    exchanges.forEach(showExchange);
    open.newest = exchanges.at(-1);
    $("#welcome").hidden = exchanges.length > 0;
    showStatus();
    if (open.newest && open.newest.number > from) follow(open.newest.number);
  });
}

async function ask() {
  if (input.readOnly || !input.value.trim()) return;
  input.readOnly = true;
  if (await command("Ask", { question: input.value })) input.value = "";
  input.readOnly = false;
  $("#scroller").scrollTop = 0;
}

/** Runs a command, whose effect arrives through the live query. @param {"Ask" | "Stop" | "Retry"} method @param {object} request */
async function command(method, request) {
  $("#error").textContent = "";
  // The pressed button is about to disappear. On a phone, focus in the input would open the keyboard.
  (matchMedia("(pointer: coarse)").matches ? $("#scroller") : input).focus();
  try {
    return await open.actor.call(method, request);
  } catch (error) {
    $("#error").textContent = /** @type {Error} */ (error).message;
  }
}

/** @param {Exchange} x */
function showExchange(x) {
  const list = $("#exchanges");
  if (!list.children[x.number - 1]) list.append(template.content.cloneNode(true));
  const item = /** @type {HTMLElement} */ (list.children[x.number - 1]);
  item.dataset.status = x.status;
  // Screen readers wait for the whole answer instead of repeating it with each word.
  $(".answer", item).ariaBusy = String(running(x));
  setText($(".author", item), x.author);
  setText($(".question", item), x.question);
  setText($(".answer", item), x.answer);
  setText($(".note", item), note(x));
}

/** @param {Exchange} x */
function note(x) {
  switch (x.status) {
    case "STATUS_RETRYING":
      return `Attempt ${x.attempt} failed. Retrying…`;
    case "STATUS_STOPPED":
      return "Stopped.";
    case "STATUS_FAILED":
      return failures[x.failure] ?? "The model could not answer.";
    default:
      return "";
  }
}

/** @param {Exchange} [x] */
function running(x) {
  return x?.status === "STATUS_ANSWERING" || x?.status === "STATUS_RETRYING";
}

function showStatus() {
  $("#stop").hidden = !running(open.newest);
  $("#send").hidden = running(open.newest);
  $("#retry").hidden = open.newest?.status !== "STATUS_STOPPED" && open.newest?.status !== "STATUS_FAILED";
}

/** @param {string} node the node that serves the stream, or "" */
function showConnection(node) {
  $("#connection").dataset.node = node;
  setText($("#connection"), node ? `Node ${node}` : "Reconnecting…");
}

function showEntries() {
  setText($("#title"), entries.find((entry) => entry.id === open.id)?.title ?? "New conversation");
  $("#entries").replaceChildren(
    ...entries.map(({ id, title }) => {
      const item = document.createElement("li");
      const link = item.appendChild(document.createElement("a"));
      Object.assign(link, { href: `#${id}`, textContent: title, ariaCurrent: id === open.id ? "page" : null });
      return item;
    }),
  );
}

/** Leaves equal text alone, so that it stays selected and is not announced again. @param {Node} node @param {string} text */
function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}
