/** A swarm whose genesis has no delegate follows "Bundle single payments" of docs/operations/governance.md. */
import { randomBytes, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, vi } from "vitest";
import { fetchProof } from "../../cli/client/fetch-payment-proof.ts";
import { createHome } from "../../cli/testing/run-cli-process.ts";
import type { Devnet } from "../../devnet/devnet.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { readSeed } from "../../operator/apply/read-key-secrets.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { creditBundle } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { decodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { scenario, useCleanup, useLogDirectory } from "../../testkit/scenario.ts";
import { quickstart, startQuickstart, waitForStatus } from "../faults/rollouts/harness.ts";

const directory = useLogDirectory("bundles-");
const defer = useCleanup();
const home = createHome();
defer(() => home[Symbol.dispose]());
const [frankfurt, newYork, amsterdam] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWNNL2AXXX"];
const patience = { timeout: 180_000, interval: 500 };
const { signal } = new AbortController();
let devnet: Devnet;
let delegateKey: string;
let firstGatewayPid: number | undefined;

/** Writes `NAME.hex` for the CLI, and returns its public key. */
function writeKey(name: string, seed = randomBytes(32).toString("hex")): string {
  writeFileSync(join(home.path, `${name}.hex`), seed);
  return readSeed(seed)!.publicKey;
}

beforeAll(async () => {
  const governance = { threshold: 1, keys: [writeKey("governor")] };
  const genesis = { ...quickstart.spec.genesis, governance, delegate: undefined };
  devnet = await startQuickstart({ portBase: 25_900, directory, direct: true }, { genesis });
  defer(devnet.close);
  firstGatewayPid = devnet.pidOf("quickstart-gateway-0");
  await waitForStatus(devnet, "the governance set", (status) => Boolean(status.governance), 30_000);
  for (const [name, seed] of await devnet.seeds()) if (readSeed(seed)) writeKey(name || "operator", seed);
});

async function giveGatewaysKey(name: string): Promise<string> {
  const seed = randomBytes(32).toString("hex");
  const answer = await devnet.cluster.api("administrator").request({
    method: "PATCH",
    path: pathOf(secrets, devnet.cluster.namespace, "quickstart-institutions"),
    body: { type: "application/merge-patch+json", value: { data: { [`${name}.hex`]: btoa(seed) } } },
    signal,
    deadlineMs: 10_000,
  });
  expect(answer.kind).toBe("ok");
  return writeKey(name, seed);
}

async function govern(signer: string, change: object, outcome = "granted"): Promise<void> {
  const command = signer === "governor" ? "propose" : "order";
  const args = [command, "quickstart", "--sign", `${signer}.hex`, "-f", "-"];
  const { out, err } = await home.run(args, { input: JSON.stringify(change), env: { SWARM_DIR: directory } });
  expect(out, err).toContain(outcome);
}

const delegation = (bic: string) => ({
  kind: "delegate-institution",
  bic,
  delegate: { key: delegateKey, limits: [{ currency: "EUR", perPaymentLimit: 100, perDayLimit: 100_000 }] },
});

function call(bic: string, path: string, body?: string): Promise<Response> {
  const headers = { "x-institution": bic, "content-type": "application/xml" };
  return fetch(new URL(path, devnet.view.endpoints.gateway), { headers, ...(body && { method: "POST", body }) });
}

/** Settles a payment, and returns whose key signed it according to its proof. */
async function pay(bic: string, amount = "1.00"): Promise<"delegate" | "bank"> {
  const uetr = randomUUID();
  const payments = [{ uetr, debtorAgent: bic, amount }];
  const file = writeFile({ messageId: uetr.slice(1), instructingAgent: bic, payments });
  expect((await call(bic, "/iso20022", file)).status).toBe(202);
  await expect
    .poll(async () => (await call(bic, `/payments/${uetr}`)).json(), patience)
    .toMatchObject({ status: "ACSC" });
  const validators = devnet.view.links.map(({ settlement }) => settlement);
  // A proof needs the next block.
  return vi.waitFor(async () => {
    const proof = await fetchProof(validators, uetr, bic);
    if (proof.kind !== "proof") throw new Error(JSON.stringify(proof));
    return unwrap(decodeProof(proof.bytes)).kind === creditBundle ? "delegate" : "bank";
  }, patience);
}

/** Unlike `expect.poll`, fails if a payment on the way does not settle. */
async function payUntilBundled(bic: string): Promise<void> {
  const deadline = performance.now() + patience.timeout;
  while ((await pay(bic)) !== "delegate") expect(performance.now(), "no bundle in time").toBeLessThan(deadline);
}

scenario("the gateways' key and the operator's key cannot turn bundles on", async () => {
  delegateKey = await giveGatewaysKey("delegate");
  for (const signer of ["operator", "delegate"]) await govern(signer, delegation(frankfurt), "refused");
  expect(await pay(frankfurt)).toBe("bank");
});

scenario("a bank turns them on for itself, within its limit, and no gateway restarts", async () => {
  await govern(frankfurt, delegation(frankfurt));
  await payUntilBundled(frankfurt);
  expect(await Promise.all([pay(frankfurt, "100.01"), pay(newYork)])).toEqual(["bank", "bank"]);
  expect(devnet.pidOf("quickstart-gateway-0")).toBe(firstGatewayPid);
  const metrics = await (await call(frankfurt, "/metrics")).text();
  expect(metrics).toContain(`gateway_signed_messages_total{bic="${frankfurt}",signer="delegate"} 1\n`);
  expect(metrics).toContain(`gateway_signed_messages_total{bic="${newYork}",signer="institution"} 1\n`);
});

scenario("payments settle throughout a rotation, and end up in bundles of the new key", async () => {
  delegateKey = await giveGatewaysKey("delegate");
  expect(await pay(frankfurt)).toBe("delegate");
  await govern(frankfurt, delegation(frankfurt));
  await payUntilBundled(frankfurt);
});

scenario("a bank turns them off, from its next payment on", async () => {
  await govern(frankfurt, { kind: "delegate-institution", bic: frankfurt });
  expect(await pay(frankfurt)).toBe("bank");
});

scenario("a bank that is admitted later joins", async () => {
  const institution = { bic: amsterdam, key: await giveGatewaysKey(amsterdam), certificateSubject: "CN=Amsterdam" };
  await govern("governor", { kind: "add-institution", institution });
  const account = { institution: amsterdam, currency: "EUR", openingBalance: 1_000 };
  await govern("governor", { kind: "open-account", account });
  await govern(amsterdam, delegation(amsterdam));
  await devnet.patchSpec({ gateway: { institutions: [{ bic: amsterdam }] } });
  await expect.poll(async () => (await call(amsterdam, "/accounts")).status, patience).toBe(200);
  expect(await pay(amsterdam)).toBe("delegate");
});
