// A CommonJS project loads the package and its types.
const assert = require("node:assert/strict");
const { connect } = require("@ringmaster/client");
const { worker } = require("@ringmaster/client/worker");
const { api } = require("./javascript/api.cjs");

for (const path of ["", "/react", "/worker"]) {
  const required = require(`@ringmaster/client${path}`);
  import(`@ringmaster/client${path}`).then((imported) => assert.deepEqual({ ...required }, { ...imported }));
}
for (const secret of [undefined, "", [], [""]]) assert.throws(() => worker(api, secret, {}), /secret is missing/);

const { NODES = "", TOKEN } = process.env;
const counter = connect(api, { nodes: NODES.split(","), token: TOKEN }).actor("counter", "commonjs");
counter.call("Add", { delta: 1 }).then(({ value }) => assert.equal(value, 1n));

// A program may both import and require the package.
Promise.all([import("@ringmaster/client"), import("@ringmaster/client/worker")]).then(([imported, importedWorker]) => {
  const { RingmasterError } = require("@ringmaster/client");
  const { PermanentError } = require("@ringmaster/client/worker");
  const problem = { code: "invalid", message: "" };
  assert(new imported.RingmasterError(problem) instanceof RingmasterError);
  assert(new RingmasterError(problem) instanceof imported.RingmasterError);
  assert(new PermanentError("") instanceof importedWorker.PermanentError);
  class Declined extends PermanentError {}
  assert(new Declined("") instanceof Declined);
  assert(!(new PermanentError("") instanceof Declined));
  assert(!(new Error("") instanceof RingmasterError));
});
