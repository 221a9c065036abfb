/** The desk's routes in front of a real gateway, with a network between them that can lose an answer. */
import { once } from "node:events";
import { createServer, request } from "node:http";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { harness, principal } from "../../gateway/testing/harness.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { consoleRoute } from "../../testkit/console-route.ts";
import { newStamp } from "./actions/vocabulary.ts";
import { startDesk } from "./server.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const principals = [principal("anna", ["read", "enter"]), principal("ben", ["approve"]), principal("carl", ["read"])];
const it = harness({ access: { [frankfurt]: { principals } } });

/** What the network does with the next requests. `lost` and `502` come after the gateway has answered. */
let faults: ("lost" | 502 | 403)[];
beforeEach(() => {
  faults = [];
});

async function openDesk(person = "anna") {
  const network = createServer((incoming, response) => {
    const fault = faults.shift();
    if (fault === 403) return void response.writeHead(403).end();
    const forwarded = request(
      it.base + incoming.url,
      { method: incoming.method, headers: incoming.headers },
      (answer) => {
        if (fault === "lost") response.destroy();
        else answer.pipe(response.writeHead(fault ?? answer.statusCode!, { ...answer.headers, "retry-after": "0" }));
      },
    );
    incoming.pipe(forwarded);
  });
  const gateway = `http://127.0.0.1:${await listenLocally(network)}`;
  onTestFinished(() => network.close().closeAllConnections());
  const { url, close } = await startDesk({ gateway, bic: frankfurt, person }, 0, () => {});
  onTestFinished(close);
  const get = (path: string) => fetch(consoleRoute(url, path));
  const post = (order: unknown, path = "/orders") =>
    fetch(consoleRoute(url, path), {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(order),
    });
  return { url, get, post, send: async (...args: Parameters<typeof post>) => (await post(...args)).json() };
}

const payment = (changes = {}) => ({
  ...newStamp(),
  ...{ kind: "pay-bank", to: stockholm, amount: "12.00", currency: "EUR", priority: "NORM" },
  date: utcDayOf(Date.now()),
  ...changes,
});

const paidToday = async () => (await (await it.get("/accounts")).json()).accounts[0].paidToday;

test("an order whose answer is lost is unknown, and pays once however often it is sent", async () => {
  const { send } = await openDesk();
  const order = payment();
  faults = ["lost"];
  expect(await send(order)).toMatchObject({ id: order.id, state: "unknown" });
  expect(await paidToday()).toBe("12.00");
  const again = await Promise.all([send(order, "/orders?resend"), send(order)]);
  expect(again).toMatchObject(again.map(() => ({ state: "done", repeated: true })));
  expect(await send({ ...order, amount: "13.00" })).toMatchObject({ state: "unknown", reason: "DU01" });
  expect(await paidToday()).toBe("12.00");
});

test("a refusal is no verdict on an order that may have been executed before", async () => {
  const { send } = await openDesk();
  faults = [403];
  expect(await send(payment())).toMatchObject({ state: "refused" });
  const order = payment();
  faults = [502, 403];
  expect(await send(order)).toMatchObject({ state: "unknown" });
  faults = [403];
  expect(await send(order, "/orders?resend")).toMatchObject({ state: "unknown" });
  expect(await paidToday()).toBe("12.00");
});

test("the page learns what the roles permit, and the gateway refuses the rest", async () => {
  const permitted = async (person: string) => {
    const { may } = await (await (await openDesk(person)).get("/session")).json();
    return Object.keys(may).filter((name) => may[name]);
  };
  expect(await permitted("anna")).toEqual(["read", "send", "confirm", "setLiquidity"]);
  expect(await permitted("ben")).toEqual(["approve"]);
  expect(await permitted("carl")).toEqual(["read"]);
  const refused = await (await openDesk("carl")).send(payment());
  expect(refused).toMatchObject({ state: "refused", text: expect.stringContaining("needs the role") });
  expect((await (await openDesk("ben")).get("/gateway/accounts")).status).toBe(422);
});

test("no other web page or user of the machine reads or pays", async () => {
  const { url } = await openDesk();
  const { origin, search } = new URL(url);
  async function statusOf(path: string, headers: Record<string, string> = {}, body?: string) {
    const all = { "content-type": "application/json", ...headers };
    const [response] = await once(
      request(origin + path, { method: body ? "POST" : "GET", headers: all }).end(body),
      "response",
    );
    return response.resume().statusCode;
  }
  const order = JSON.stringify(payment());
  for (const path of ["/", "/session", "/gateway/accounts", "/statement"]) expect(await statusOf(path), path).toBe(401);
  expect(await statusOf("/orders?token=guess", {}, order)).toBe(401);
  const foreign = [
    { origin: "https://evil.example" },
    { origin: "http://127.0.0.1:1" },
    { host: "evil.example" },
    { "sec-fetch-site": "same-site" },
  ];
  for (const headers of foreign) expect(await statusOf(`/orders${search}`, headers, order)).toBe(403);
  expect(await statusOf(`/orders${search}`, { "content-type": "text/plain" }, order)).toBe(415);
  expect(await statusOf(`/orders${search}`, {}, order.padEnd(16_385))).toBe(413);
  expect(await statusOf(`/gateway/accounts${search}`, {}, order)).toBe(405);
  for (const path of ["/desk/holds", `/institutions/${frankfurt}/policy`, "/payments/..%2fcaller"])
    expect(await statusOf(`/gateway${path}${search}`), path).toBe(404);
  expect(await paidToday()).toBe("0.00");
  expect(await statusOf(`/orders${search}`, { "x-institution": stockholm }, order.padEnd(16_384))).toBe(200);
  expect(await paidToday()).toBe("12.00");
});

test.each([
  [{ amount: "1,000" }, "amount: must be a number"],
  [{ amount: "0.00" }, "amount: must be above zero"],
  [{ currency: 'EUR">1<' }, "currency: must be a currency"],
  [{ remittance: "a\u0000b" }, "remittance: must be one line"],
  [{ kind: "steal" }, "kind:"],
])("an order with %j is not sent", async (changes, reason) => {
  const response = await (await openDesk()).post(payment(changes));
  expect([response.status, (await response.json()).reason]).toEqual([400, expect.stringContaining(reason)]);
});
