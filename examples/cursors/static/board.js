// The board's page. It writes text only through textContent.
import { connect } from "/ringmaster/dist/index.js";
import { api } from "./api.js";

/** @import { Point } from "./api.js" */

/** @param {string} selector */
const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const input = /** @type {HTMLInputElement} */ ($("#text"));

/** @type {{user: string, nodes: string[]}} */
const session = await (await fetch("/session")).json();
const board = connect(api, { nodes: session.nodes, token: getTicket }).actor("board", "plan");
const presence = board.presence();
/** The cursor of each member, by its ID. @type {Map<string | undefined, HTMLElement>} */
let cursors = new Map();

$(session.user ? "#app" : "#login").hidden = false;
if (session.user) {
  shareCursors();
  shareNotes();
  showNews();
}

/** @param {AbortSignal} signal @returns {Promise<string>} */
async function getTicket(signal) {
  const response = await fetch("/ticket", { method: "POST", signal });
  if (response.status === 401) location.reload(); // shows the login
  return (await response.json()).ticket;
}

function shareCursors() {
  presence.join(showConnection);
  presence.listen("Cursor", (point, { client }) => moveCursor(client, point));
  onPointer((point) => presence.broadcast("Cursor", point));
  board.query("Who").subscribe(({ data }) => showUsers(data?.users ?? {}));
}

function shareNotes() {
  board.query("Notes").subscribe(({ data }) => {
    const notes = data?.notes ?? [];
    $("#notes").replaceChildren(...notes.map(({ author, text, at }) => place(create("li", author, text), at)));
  });
  let at = { x: 0.5, y: 0.5 };
  place($("#spot"), at);
  $("#board").onclick = (event) => {
    at = pointOf(event);
    place($("#spot"), at);
    input.focus();
  };
  $("#composer").onsubmit = (event) => {
    event.preventDefault();
    const text = input.value;
    input.value = "";
    board.call("Pin", { text, at }).catch((error) => {
      input.value ||= text;
      $("#news").textContent = error.message;
    });
  };
}

function showNews() {
  board.events(["board.Noted", "board.Left"]).subscribe(({ type, data }) => {
    if (type === "board.Noted") $("#news").textContent = `${data.user} pinned “${data.text}”`;
    else $("#news").textContent = `${data.user} ${data.timedOut ? "lost the connection" : "left"}`;
  });
}

/** @param {typeof presence.state} state */
function showConnection({ connected, error }) {
  $("#connection").classList.toggle("connected", connected);
  const problem = error?.code === "unauthenticated" ? "You have no access." : error?.message;
  $("#connection").textContent = connected ? "Connected" : (problem ?? "Connecting…");
  $("#users").hidden = Boolean(error);
  $("#cursors").hidden = Boolean(error);
}

/** @param {Record<string, string>} users */
function showUsers(users) {
  $("#users").replaceChildren(...Object.values(users).sort().map((user) => create("li", user)));
  const hiddenCursor = (/** @type {string} */ user) => Object.assign(create("div", user), { hidden: true });
  cursors = new Map(Object.entries(users).map(([id, user]) => [id, cursors.get(id) ?? hiddenCursor(user)]));
  $("#cursors").replaceChildren(...cursors.values());
}

/** @param {string | undefined} id @param {Point} point */
function moveCursor(id, point) {
  const cursor = cursors.get(id);
  if (!cursor || id === presence.state.id) return;
  cursor.hidden = false;
  place(cursor, point);
}

/** Reports the pointer's newest position, at most 20 times a second. @param {(point: Point) => void} report */
function onPointer(report) {
  /** @type {Point} */
  let newest;
  let timer = 0;
  $("#board").onpointermove = (event) => {
    newest = pointOf(event);
    timer ||= window.setTimeout(() => {
      timer = 0;
      report(newest);
    }, 50);
  };
}

/** @param {MouseEvent} event @returns {Point} */
function pointOf({ clientX, clientY }) {
  const { left, top, width, height } = $("#board").getBoundingClientRect();
  return { x: (clientX - left) / width, y: (clientY - top) / height };
}

/** Returns an element in a user's color. @param {string} tag @param {string} user */
function create(tag, user, text = user) {
  const element = document.createElement(tag);
  const hue = [...user].reduce((sum, letter) => ((sum + letter.charCodeAt(0)) * 103) % 360, 0);
  element.style.setProperty("--hue", String(hue));
  element.dataset.user = user;
  element.textContent = text;
  return element;
}

/** @param {HTMLElement} element @param {Point | null} point */
function place(element, point) {
  element.style.setProperty("--x", String(point?.x));
  element.style.setProperty("--y", String(point?.y));
  return element;
}
