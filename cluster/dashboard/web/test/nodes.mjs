// Starts real nodes on loopback.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../..", import.meta.url));

/** workflowProgram is the source of a program whose workflows fail on request. */
export const workflowProgram = "./cluster/dashboard/web/test/testdata";

/** program builds a main package and returns its path. The default is ringmaster, or the program that RINGMASTER names. */
function program(source) {
  if (!source && process.env.RINGMASTER) return process.env.RINGMASTER;
  const path = join(root, "bin", source ? "ringmaster-dashboard-workflows" : "ringmaster-dashboard-test");
  const { status } = spawnSync("go", ["build", "-o", path, source ?? "./cmd/ringmaster"], { cwd: root, stdio: "inherit" });
  if (status !== 0 || !existsSync(path)) throw new Error("ringmaster does not build");
  return path;
}

/** listenAt returns a server on a loopback port, or nothing if the port is in use. */
async function listenAt(port) {
  const server = createServer().listen(port, "127.0.0.1");
  if (await once(server, "listening").catch(() => false)) return server;
}

/**
 * ownPorts yields unused ports from blocks that this process claims, as internal/machine/ports.go does. Go tests may run meanwhile,
 * and they bind some ports of their blocks minutes later. Browsers refuse a port of the first block.
 */
async function* ownPorts() {
  const [from, step, blocks] = [10_000, 128, 171];
  for (;;) {
    const first = from + step * (1 + Math.floor(Math.random() * (blocks - 1)));
    const claim = await listenAt(first + step - 1);
    if (!claim) continue;
    claim.unref();
    for (let port = first; port < first + step - 1; port++) {
      const server = await listenAt(port);
      if (!server) continue;
      await new Promise((done) => server.close(done));
      yield port;
    }
  }
}

const unused = ownPorts();

/** freePorts returns unused ports below the range of outgoing connections, so a node that restarts gets its ports back. */
export async function freePorts(count) {
  const ports = [];
  while (ports.length < count) ports.push((await unused.next()).value);
  return ports;
}

async function kill(child, signal = "SIGKILL") {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill(signal);
  await once(child, "exit");
}

/** start runs three nodes and waits until they are ready. Secure nodes have certificates and roles, which prepare may change. */
export async function start({ secure = false, flags = [], env, source, prepare }) {
  const ringmaster = program(source);
  const dir = mkdtempSync(join(tmpdir(), "ringmaster-dashboard-"));
  const ports = await freePorts(9);
  const address = (i, offset = 0) => `127.0.0.1:${ports[3 * i + offset]}`;
  const url = (i) => `${secure ? "https" : "http"}://${address(i)}`;
  const command = (...args) => execFileSync(ringmaster, args, { cwd: dir, encoding: "utf8", stdio: "pipe" });
  let token;
  if (secure) {
    command("certs", "init", "--host", "127.0.0.1");
    token = command("access", "token", "ops", "--role", "operator");
    prepare?.(command, dir);
    for (const name of ["n2", "n3"]) command("certs", "node", name, "127.0.0.1");
  }
  const ready = (i) =>
    new Promise((done) => {
      const options = secure ? { ca: readFileSync(join(dir, "certs/ca.crt")) } : {};
      (secure ? https : http).get(`${url(i)}/readyz`, options, (r) => done(r.resume().statusCode === 200)).on("error", () => done(false));
    });
  const running = new Map();
  const run = async (i, env = {}) => {
    const name = `n${i + 1}`;
    const seeds = [0, 1, 2].map((j) => address(j, 2)).join(",");
    const args = ["node", "--name", name, "--data-dir", name, "--expect", "3", "--listen", address(i), "--peer-listen", address(i, 1), "--gossip-listen", address(i, 2), "--join", seeds, ...flags];
    if (secure) args.push("--certs-dir", i === 0 ? "certs" : `certs/nodes/${name}`);
    const child = spawn(ringmaster, args, { cwd: dir, env: { ...process.env, ...env }, stdio: ["ignore", "ignore", process.env.VERBOSE ? "inherit" : "ignore"] });
    running.set(name, child);
    while (!(await ready(i))) {
      if (child.exitCode !== null || child.signalCode !== null) throw new Error(`${name} ended; VERBOSE=1 shows its log`);
      await new Promise((done) => setTimeout(done, 100));
    }
  };
  const exec = (...args) => {
    const child = spawn(ringmaster, [...args, "--addr", address(0)], { stdio: ["ignore", "pipe", "ignore"] });
    running.set(`command ${running.size}`, child);
    return child;
  };
  const end = async () => {
    await Promise.all([...running.values()].map((child) => kill(child)));
    rmSync(dir, { recursive: true, force: true });
  };
  await Promise.all([0, 1, 2].map((i) => run(i, env))).catch(async (error) => {
    await end();
    throw error;
  });
  return { program: ringmaster, dir, token, address, url, command, exec, end, restart: run, pid: (name) => running.get(name).pid, kill: (name, signal) => kill(running.get(name), signal) };
}
