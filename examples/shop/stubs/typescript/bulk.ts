// Fills 1,000 carts over one stream of calls. Usage: node gen/bulk.js HOST:PORT
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { BatchService } from "./gen/ringmaster/batch_pb.js";
import { AddItemRequestSchema, CartSchema } from "./gen/shop_pb.js";

const run = crypto.randomUUID();

function addItem(number: number) {
  const customer = `${run}-${number}`;
  const request = create(AddItemRequestSchema, { customer, product: "tea", quantity: number === 7 ? -1 : 2 });
  const payload = toBinary(AddItemRequestSchema, request);
  return { id: BigInt(number), kind: "cart", key: customer, method: "AddItem", payload, idempotencyKey: "first item", timeoutMs: 60_000 };
}

// The node stops reading while the stream is full, so this needs no limit of its own.
async function* requests() {
  for (let first = 0; first < 1000; first += 100) {
    yield { calls: Array.from({ length: 100 }, (_, i) => addItem(first + i)) };
  }
}

const client = createClient(BatchService, createGrpcTransport({ baseUrl: `http://${process.argv[2]}` }));
let tea = 0;
for await (const { results } of client.stream(requests())) {
  for (const { id, error, payload } of results) {
    if (error) console.log(`call ${id}: ${error.code} ${error.rejection?.code}`);
    else tea += fromBinary(CartSchema, payload).items.tea;
  }
}
console.log(`tea in all carts: ${tea}`);
