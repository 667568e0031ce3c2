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
for (const [path, { post }] of Object.entries(validator.resolveRefs().paths)) {
  const headers = post.parameters.filter((p) => p.in === "header" && p.required).map((p) => [p.name, "openapi"]);
  const url = base + path.replace("{kind}", "cart").replace("{key}", "openapi");
  const response = await fetch(url, { method: "POST", headers: [...headers, ["Request-Timeout", "60s"]], body: "{}" });
  const { schema } = (post.responses[response.status] ?? post.responses.default).content["application/json"];
  const body = await response.json();
  assert.notEqual(response.status, 404, path);
  assert.ok(ajv.validate(schema, body), `${path}: ${ajv.errorsText()}`);
  for (const field of Object.keys(body)) assert.ok(field in schema.properties, `${path}: ${field} is not described`);
  console.log(path, response.status);
}
