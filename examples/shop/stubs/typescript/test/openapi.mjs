// Validates a node's OpenAPI document, then calls each operation and validates the response
// against it. Usage: node openapi.mjs HOST:PORT
import assert from "node:assert/strict";
import { Validator } from "@seriousme/openapi-schema-validator";
import Ajv from "ajv/dist/2020.js";

const base = `http://${process.argv[2]}`;
const validator = new Validator();
assert.deepEqual(await validator.validate(await (await fetch(`${base}/openapi.json`)).json()), { valid: true });
assert.equal(validator.version, "3.1");

const ajv = new Ajv({ validateFormats: false });
for (const [path, { get, post }] of Object.entries(validator.resolveRefs().paths)) {
  if (get?.operationId.endsWith(".actors.list")) {
    const response = await fetch(`${base}${path}?states=true&order=desc`, { headers: { "Request-Timeout": "60s" } });
    assert.equal(response.status, 200, path);
    assert.ok(ajv.validate(get.responses[200].content["application/json"].schema, await response.json()), `${path}: ${ajv.errorsText()}`);
    console.log(path, response.status);
    continue;
  }
  if (get) {
    const stream = await fetch(base + path.replace("{key}", "openapi"), { headers: { "Request-Timeout": "60s" } });
    const type = stream.headers.get("Content-Type").split(";")[0];
    assert.notEqual(stream.status, 404, path);
    assert.ok(type in (get.responses[stream.status] ?? get.responses.default).content, `${path}: ${type} is not described`);
    await stream.body.cancel();
    console.log(path, stream.status);
    continue;
  }
  const headers = (post.parameters ?? []).filter((p) => p.in === "header" && p.required).map((p) => [p.name, "openapi"]);
  const url = base + path.replace("{kind}", "cart").replace("{key}", "openapi");
  const methods = { "/v1/batch": ["GetCart", "Nothing"], "/v1/read-together": ["GetCart"], "/v1/live": ["Nothing"] }[path];
  const request = methods ? { calls: methods.map((method) => ({ kind: "cart", key: "openapi", method })) } : {};
  const response = await fetch(url, { method: "POST", headers: [...headers, ["Request-Timeout", "60s"]], body: JSON.stringify(request) });
  if (path === "/v1/live") {
    assert.ok(response.headers.get("Content-Type").split(";")[0] in post.responses[response.status].content, path);
    assert.match(await response.text(), /"call":0,"error"/);
    continue;
  }
  const { schema } = (post.responses[response.status] ?? post.responses.default).content["application/json"];
  const body = await response.json();
  assert.notEqual(response.status, 404, path);
  assert.ok(ajv.validate(schema, body), `${path}: ${ajv.errorsText()}`);
  for (const field of Object.keys(body)) assert.ok(field in schema.properties, `${path}: ${field} is not described`);
  console.log(path, response.status);
}
