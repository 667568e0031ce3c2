// Prints the unshipped orders, newest first, with one request for each 20. Usage: node newest.mjs HOST:PORT
const query = new URLSearchParams({ where: "status in (STATUS_OPEN, STATUS_PAID)", order: "desc", states: "true", limit: "20" });
do {
  const response = await fetch(`http://${process.argv[2]}/v1/actors/purchase?${query}`);
  const page = await response.json();
  if (!response.ok) throw new Error(page.message);
  for (const { key, state } of page.actors) console.log(key, state.status, state.cents);
  query.set("after", page.next);
} while (query.get("after"));
