// Random links of the playground, and their traces according to the program.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { root } from "./site.mjs";

export const program = join(root, "bin/ringmaster-playground");

const ringmaster = (...args) => String(execFileSync(program, args));

export const release = JSON.parse(ringmaster("version", "-o", "json")).version;

/** signed adds the release and the checksum to the body of a link. */
export const signed = (body) => `${release}/${body}/${crc32(body).toString(16).padStart(8, "0")}`;

/** randomLink returns a link with twelve commands, the same for the same seed. */
export function randomLink(seed) {
  let draws = 0;
  const below = (n) => Math.floor((Math.imul(crc32(`${seed} ${draws++}`), 2654435761) >>> 0) / (2 ** 32 / n));
  const pick = (...list) => list[below(list.length)];
  const lab = pick("failover", "failover", "split", "hashing", "partitions");
  let [tick, nodes] = [0, lab === "split" ? 5 : 3];
  const commands = Array.from({ length: 12 }, () => {
    tick += below(25);
    const verb = pick("kill", "restart", "restart", "pause", "resume", "isolate", "heal", "call", nodes < 6 ? "add" : "call");
    if (verb === "add") nodes++;
    return verb === "add" || verb === "call" ? `${tick}.${verb}` : `${tick}.${verb}.n${below(nodes) + 1}`;
  });
  return signed(`${lab}/${seed}//${commands}/${tick + 30}/`);
}

/** nativeTrace replays a link in the program. It throws if a guarantee is violated, or if the link names another trace. */
export const nativeTrace = (link) => /^trace (\w+) /m.exec(ringmaster("lab", "--replay", link, "--print"))[1];

/** startLab runs 'lab --play' until a test ends, and returns its address. */
export async function startLab(t, ...args) {
  const lab = spawn(program, ["lab", ...args, "--play", "--listen", "127.0.0.1:0"], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => lab.kill());
  const [banner] = await once(lab.stdout, "data");
  return /http:\S+/.exec(banner)[0];
}
