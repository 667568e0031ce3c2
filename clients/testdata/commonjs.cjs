// A CommonJS project loads the package and its types, also where require cannot load ES modules.
const assert = require("node:assert/strict");
const { isModuleNamespaceObject } = require("node:util/types");
const { connect } = require("@ringmaster/client");
const { worker } = require("@ringmaster/client/worker");
const { api } = require("./javascript/api.cjs");

for (const path of ["", "/react", "/worker"]) assert(!isModuleNamespaceObject(require(`@ringmaster/client${path}`)));
for (const secret of [undefined, "", [], [""]]) assert.throws(() => worker(api, secret, {}), /secret is missing/);

const { NODES = "", TOKEN } = process.env;
const counter = connect(api, { nodes: NODES.split(","), token: TOKEN }).actor("counter", "commonjs");
counter.call("Add", { delta: 1 }).then(({ value }) => assert.equal(value, 1n));

// A program may have both copies of the package.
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
