// Shows each feature of a call. It runs in Node.js and in browsers, over any transport.
import { ConnectError, createClient, type Transport } from "@connectrpc/connect";
import { codeToString } from "@connectrpc/connect/protocol-connect";
import { CartService, ProductService } from "./gen/shop_pb.js";

export async function tour(transport: Transport): Promise<string> {
  const carts = createClient(CartService, transport);
  const products = createClient(ProductService, transport);
  const customer = crypto.randomUUID();
  const lines: string[] = [];
  let received = new Headers();
  const options = (headers: HeadersInit) => ({ headers, timeoutMs: 60_000, onHeader: (h: Headers) => (received = h) });

  async function add(label: string, quantity: number, headers: HeadersInit) {
    try {
      const cart = await carts.addItem({ customer, product: "tea", quantity }, options(headers));
      lines.push(`${label}: ${cart.items.tea} ${received.has("Actor-Replayed") ? "replayed" : "new"}`);
    } catch (error) {
      const { code, metadata } = ConnectError.from(error);
      if (!metadata.has("Actor-Code")) throw error;
      lines.push(`${label}: ${codeToString(code)} ${metadata.get("Actor-Rejection") ?? metadata.get("Actor-Code")}`);
    }
  }

  await add("command", 2, { "Idempotency-Key": "a" });
  const index = received.get("Actor-Index");
  await add("retry", 2, { "Idempotency-Key": "a" });
  await add("same key, other request", 3, { "Idempotency-Key": "a" });
  await add("rejection", -1, {});
  await add("outcome", 2, { "Idempotency-Key": "a", Outcome: "resolve" });
  await add("outcome of a lost command", 2, { "Idempotency-Key": "b", Outcome: "resolve" });
  await add("its late arrival", 2, { "Idempotency-Key": "b" });

  const cart = await carts.getCart({ customer }, options({ Read: `stale; max-lag=1m; min-index=${index}` }));
  lines.push(`stale read: ${cart.items.tea} lag ${received.get("Actor-Lag")}`);

  const sales = await products.getSales({}, options({ "Product-Id": encodeURIComponent("café 100%") }));
  lines.push(`key in a header: ${sales.sold}`);
  return lines.join("\n");
}
