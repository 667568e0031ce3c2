// Serves the built site as a plain static host would: below a path, and without compression.
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../../../../..", import.meta.url));

const types = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css" };

/** serve returns the server, and the address of the playground. intercept may answer a request itself, and then returns true. */
export async function serve(intercept = () => false) {
  const server = createServer(async (request, response) => {
    if (intercept(request, response)) return;
    const path = new URL(request.url, "http://localhost").pathname.replace(/^\/ringmaster/, "").replace(/\/$/, "/index.html");
    const content = await readFile(join(root, "bin/site", path)).catch(() => undefined);
    response.writeHead(content ? 200 : 404, { "Content-Type": types[extname(path)] ?? "application/octet-stream" }).end(content);
  });
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  return { server, url: `http://127.0.0.1:${server.address().port}/ringmaster/play/` };
}
