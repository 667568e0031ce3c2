// Runs commands as a person would who has copied them from a page.
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** paste runs a line in a shell, in the nodes' directory, and returns its output. It fails if the command does. */
export async function paste(nodes, line, env = {}) {
  const options = { cwd: nodes.dir, env: { ...process.env, PROGRAM: nodes.program, ...env } };
  const { stdout } = await promisify(execFile)("sh", ["-c", `ringmaster() { "$PROGRAM" "$@"; }\n${line}`], options);
  return stdout;
}

/** commandIn is the first command that a part of a page offers. */
export const commandIn = (locator) => locator.locator(".command code, .inline-command").first().textContent();
