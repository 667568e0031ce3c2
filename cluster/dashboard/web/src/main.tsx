import { useSignal } from "@preact/signals";
import { render } from "preact";
import { useEffect } from "preact/hooks";
import "uplot/dist/uPlot.min.css";
import { access, askForToken, base, setToken, signIn, token, user } from "./api";
import { about, health, lab, link, members, moved, node, pausedWork, reconnect, run } from "./cluster";
import { here } from "./commands";
import { useUnusedPages } from "./features";
import { LabBar } from "./lab";
import { Ago, Command, Confirmation, Empty, Mark, Notice, Status } from "./parts";
import { parameters, path, segments } from "./router";
import { ActorPage } from "./pages/actor";
import { Actors } from "./pages/actors";
import { Backups } from "./pages/backups";
import { Chaos } from "./pages/chaos";
import { FailingWork } from "./pages/failing";
import { History } from "./pages/history";
import { KindPage } from "./pages/kind";
import { NodePage, Nodes } from "./pages/nodes";
import { Overview, verdictLevel } from "./pages/overview";
import { Releases } from "./pages/releases";
import { RingPage } from "./pages/ring";
import { RunPage } from "./pages/run";
import { SignIn } from "./pages/signin";
import { Subscriptions } from "./pages/subscriptions";
import { Tasks } from "./pages/tasks";
import { Topics, topicKind } from "./pages/topics";
import { Workflows } from "./pages/workflows";
import "./style.css";
import "./actors/style.css";
import "./workflows/style.css";

const pages: [string, string][] = [
  ["", "Overview"],
  ["ring", "Ring"],
  ["nodes", "Nodes"],
  ["releases", "Releases"],
  ["actors", "Actors"],
  ["workflows", "Workflows"],
  ["tasks", "Tasks"],
  ["failing", "Failing work"],
  ["subscriptions", "Subscriptions"],
  ["backups", "Backups"],
  ["history", "History"],
  ["chaos", "Chaos"],
];

function Page() {
  const [page = "", first, second] = segments.value;
  switch (page) {
    case "":
      return <Overview />;
    case "ring":
      return <RingPage />;
    case "nodes":
      return first ? <NodePage name={first} /> : <Nodes />;
    case "actors": {
      const kind = first || parameters.value.kind;
      if (kind === topicKind) return <Topics key={second} name={second} />;
      if (first && second !== undefined) return <ActorPage key={`${first}/${second}`} kind={first} name={second} />;
      return kind ? <KindPage key={kind} kind={kind} /> : <Actors />;
    }
    case "workflows":
      return first && second ? <RunPage key={`${first}/${second}`} kind={first} id={second} /> : <Workflows />;
    case "releases":
      return <Releases />;
    case "tasks":
      return <Tasks />;
    case "failing":
      return <FailingWork />;
    case "subscriptions":
      return <Subscriptions name={first} />;
    case "backups":
      return <Backups />;
    case "history":
      return <History />;
    case "chaos":
      return <Chaos />;
  }
  return (
    <>
      <h1 tabIndex={-1}>Page not found</h1>
      <Empty>
        There is no page {location.pathname}. <a href="/">Overview</a>
      </Empty>
    </>
  );
}

const Logo = () => (
  <svg class="logo" viewBox="0 0 16 16" aria-hidden="true">
    <circle cx="8" cy="8" r="6" />
    <path d="M8 2a6 6 0 0 1 6 6" />
  </svg>
);

function Header() {
  const page = segments.value[0] ?? "";
  const h = health.value;
  const unused = useUnusedPages();
  return (
    <header class="top">
      <a class="brand" href="/" aria-label="Ringmaster, overview">
        <Logo />
        <span>Ringmaster</span>
      </a>
      <nav aria-label="Pages">
        {pages
          .filter(([name]) => (lab.value ? ["", "ring", "nodes"].includes(name) : name === page || !unused.includes(name)))
          .map(([name, title]) => (
            <a key={name} href={name ? path(name) : "/"} aria-current={page === name ? "page" : undefined}>
              {title}
            </a>
          ))}
      </nav>
      <div class="connection">
        {h && link.value.state === "live" && <Status level={verdictLevel(h.verdict)}>{h.verdict}</Status>}
        <span class="via">
          via <bdi>{node.value}</bdi>
        </span>
        {!token.value && access.value?.name && <span class="via">as <bdi>{access.value.name}</bdi></span>}
        {token.value && (
          <button
            type="button"
            class="quiet"
            onClick={() => {
              setToken("");
              askForToken("");
            }}
          >
            Sign out{access.value?.name ? ` ${access.value.name}` : ""}
          </button>
        )}
      </div>
    </header>
  );
}

/** Banner reports problems of the connection. It stays while the page reads from another node. */
function Banner() {
  const l = link.value;
  const m = moved.value;
  if (l.state === "lost")
    return (
      <p class="banner bad">
        <Mark level="bad" /> {l.node} {l.why}. Connecting to {l.trying}… The page shows the last known state.
      </p>
    );
  if (l.state !== "live" || !m) return null;
  const old = members.value.find((x) => x.name === m.from);
  return (
    <p class="banner">
      <Mark level="warn" /> {m.from} stopped answering <Ago time={m.at} /> ago. This page now reads from {m.to}.{" "}
      <a href={`${base.value}${location.pathname}${location.search}`} target="_self">
        Open it there
      </a>
      {old?.state === "alive" && (
        <button type="button" class="quiet" onClick={() => reconnect("")}>
          Return to {m.from}
        </button>
      )}
    </p>
  );
}

/** Paused is on every screen: such a cluster is healthy and answers calls, yet leaves work undone. */
function Paused() {
  const p = pausedWork.value;
  if (!p || signIn.value !== undefined) return null;
  return (
    <section class="banner paused" aria-label="Paused work">
      <p>
        <Mark level="warn" /> <b>{p.text}.</b> {p.since && <>The pause began <Ago time={p.since} /> ago.</>} To end it:
      </p>
      {p.ended_by.map((command) => (
        <Command key={command} text={here(command)} />
      ))}
    </section>
  );
}

function App() {
  const l = link.value;
  const visited = useSignal(false);
  const [page = "", ...rest] = segments.value;
  // The page of a kind has no segment of its own.
  const subject = rest.join("/") || (page === "actors" && parameters.value.kind) || "";
  useEffect(() => {
    const name = pages.find(([p]) => p === page)?.[1];
    document.title = [subject.slice(0, 60), name, "Ringmaster"].filter(Boolean).join(" · ");
    // Screen readers and keyboard users continue at the new page's heading.
    if (visited.value) document.querySelector<HTMLElement>("main h1")?.focus({ preventScroll: true });
    visited.value = true;
  }, [page, subject]);
  let content = <Page key={user.value} />;
  if (signIn.value !== undefined) content = <SignIn />;
  else if (l.state === "refused")
    content = (
      <div class="panel refused">
        <h1 tabIndex={-1}>No access</h1>
        <p>
          <Status level="bad">{l.why}</Status>
        </p>
        {l.explain && <Command text={`ringmaster explain ${l.explain}`} />}
        <button type="button" onClick={() => reconnect()}>
          Try again
        </button>
      </div>
    );
  else if (!about.value) content = <Empty>{l.state === "lost" ? `${l.node} ${l.why}. Check that the node runs; the page connects again by itself.` : "Connecting…"}</Empty>;
  return (
    <>
      <a class="skip" href="#main" onClick={(e) => { e.preventDefault(); document.querySelector<HTMLElement>("main")?.focus(); }}>
        Skip to content
      </a>
      <Header key={user.value} />
      <div role="status">
        <Banner />
      </div>
      <Paused />
      <main id="main" tabIndex={-1}>
        <LabBar />
        {content}
      </main>
      <Notice />
      <Confirmation />
    </>
  );
}

const root = document.getElementById("app");
if (root) {
  const show = () => {
    root.replaceChildren();
    render(<App />, root);
  };
  // The verdict that came with the page stays until the stream has more.
  if (root.querySelector(".verdict")) {
    const stop = link.subscribe(({ state }) => {
      if (state === "connecting") return;
      stop();
      show();
    });
  } else show();
  run();
}
