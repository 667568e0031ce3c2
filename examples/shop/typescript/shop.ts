// Places an order, and waits until the product has counted it. Usage: node gen/shop.js HOST:PORT...
import { connect, RingmasterError } from "@ringmaster/client";
import { api } from "./api.js";

const shop = connect(api, { nodes: process.argv.slice(2), timeout: 120_000 });
const cart = shop.actor("cart", crypto.randomUUID());
const scones = shop.actor("product", "scone");
const before = await scones.call("GetSales");

await cart.call("AddItem", { product: "scone", quantity: 2 });
const order = await cart.call("Checkout");
console.log(`order ${order.number}: ${order.items.scone} scones`);

try {
  await cart.call("Checkout");
} catch (error) {
  if (!(error instanceof RingmasterError) || error.outcome !== "rejected") throw error;
  console.log(`rejected: ${error.rejection?.code}`);
}

for await (const { sold } of scones.query("GetSales").follow()) {
  if (sold === before.sold) continue;
  console.log(`sold: ${sold}`);
  break;
}
