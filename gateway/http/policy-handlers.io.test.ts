/** A bank reads and changes its policy through a gateway, with no operator. */
import { once } from "node:events";
import { request } from "node:http";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { executedReason } from "../../protocol/ledger/governance-admission.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { buildInstitutionTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { BANKS, bankSeed } from "../testing/directory-fixture.ts";
import { harness } from "../testing/harness.ts";

const it = harness();
const [bic, other] = BANKS;
const erasure = { kind: "set-controls", bic, controls: { erasures: ["2027-01-31"] } } satisfies ActionDocument;
let orders = 0;

function sign(action: ActionDocument, signer: string = bic): string {
  const { chainId } = it.swarm.validator.chain;
  const dated = { ...action, signedAt: Date.now() + ++orders } as ActionDocument;
  return Buffer.from(buildInstitutionTransaction(chainId, dated, ed25519Signer(bankSeed(signer)).sign).bytes).toString(
    "base64",
  );
}

async function post(body: string, as: string = bic) {
  const headers = { "x-institution": as, "content-type": "text/plain" };
  const response = await fetch(`${it.base}/institutions/${as}/policy`, { method: "POST", headers, body });
  return { ...(await response.json()), status: response.status };
}

/** Makes a block whenever a validator has pooled the order. */
const makeBlocks = () =>
  it.swarm.scripts.set("a", { submitOrder: (_, truth) => truth().finally(() => it.swarm.pass()) });
const announced = async () => (await (await it.get(`/institutions/${bic}/policy`)).json()).announced;

test("an order is granted, announced and cancelled, and a resend gets the same answer", async () => {
  makeBlocks();
  const order = sign(erasure);
  expect(await post(order)).toEqual({ status: 200, outcome: "granted" });
  expect(await post(order)).toEqual({ status: 200, outcome: "granted" });
  expect(await announced()).toMatchObject([{ control: "erasures", by: "bank" }]);
  expect((await post(sign({ kind: "cancel-changes", bic, controls: ["erasures"] }))).status).toBe(200);
  expect(await announced()).toEqual([]);
});

test("a bank's certificate changes nothing without its key, and relays nothing else", async () => {
  expect(await post(sign(erasure, other))).toMatchObject({ status: 409, detail: expect.stringMatching(/signature/) });
  expect((await post(sign(erasure), other)).status).toBe(403);
  expect((await post(sign({ kind: "delegate-institution", bic }))).status).toBe(403);
  expect((await post("no order")).status).toBe(400);
  expect((await post("A".repeat(90_000))).status).toBe(413);
  expect((await it.get(`/institutions/${bic}/policy`, other)).status).toBe(403);
});

test("an order whose body stalls gives up its place", async () => {
  const headers = { "x-institution": bic, "content-type": "text/plain" };
  const stalled = request(`${it.base}/institutions/${bic}/policy`, { method: "POST", headers });
  stalled.on("error", () => {}).write("AAAA");
  const [response] = await once(stalled, "response");
  expect(response.resume().statusCode).toBe(408);
  await expect.poll(() => it.served.quotas.waiting.used).toBe(0);
});

test.each([executedReason, "it is forged"])("one validator's word that %s is no outcome", async (lie) => {
  it.swarm.scriptAll({ submitOrder: failWith("it is down", Code.Unavailable) });
  it.swarm.scripts.set("a", { submitOrder: failWith(lie, Code.InvalidArgument) });
  expect((await post(sign(erasure))).status).toBe(503);
});
