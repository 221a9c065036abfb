/** A swarm whose genesis has no delegate follows "Bundle single payments" of docs/operations/governance.md. */

import { randomBytes } from "node:crypto";
import { beforeAll, expect } from "vitest";
import { fetchProof } from "../../cli/client/fetch-payment-proof.ts";
import { patientNow } from "../../lib/testing/cpu-speed-clock.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { creditBundle } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { decodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { openBank } from "../../testkit/bank/bank.ts";
import { scenario, step, useSwarm } from "../../testkit/scenario.ts";
import { accessFor, issueToBank } from "../../testkit/swarm/bank-access.ts";
import { govern, oneGovernor, publicKeyOf, signChange } from "../../testkit/swarm/governance.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const amsterdam = "QSWNNL2AXXX";
const shared = useSwarm("quickstart", { genesis: { governance: oneGovernor, delegate: null } });
let swarm: Swarm;
let delegateKey: string;
let firstGatewayPid: number | undefined;

beforeAll(async () => {
  swarm = await shared();
  firstGatewayPid = swarm.gateway(0).pid();
  delegateKey = await giveGatewaysKey("delegate");
});

/** Returns the public key. */
async function giveGatewaysKey(name: string): Promise<string> {
  const seed = randomBytes(32).toString("hex");
  await swarm.objects.patch(secrets, "quickstart-institutions", { data: { [`${name}.hex`]: btoa(seed) } });
  return publicKeyOf(seed);
}

/** `signer`: a name of `swarm.seeds()`. */
async function order(signer: string, change: object, outcome = "granted"): Promise<void> {
  const { stdout, stderr } = await signChange(swarm, "order", (await swarm.seeds()).get(signer)!, change);
  expect(stdout, stderr).toContain(outcome);
}

const delegation = (bic: string) => ({
  kind: "delegate-institution",
  bic,
  delegate: { key: delegateKey, limits: [{ currency: "EUR", perPaymentLimit: 100, perDayLimit: 100_000 }] },
});

/** Settles a payment, and returns whose key signed it according to its proof. */
async function pay(bic: string, cents = 100, bank = swarm.bank(bic)): Promise<"delegate" | "bank"> {
  const payments = bank.pay(swarm.bank(stockholm), { cents });
  await payments.expectSettledOnce({ balances: false });
  const uetr = payments.uetrs[0]!;
  const validators = swarm.view.links.map(({ settlement }) => settlement);
  // A proof needs the next block.
  return eventually(async () => {
    const proof = await fetchProof(validators, uetr, { from: bic });
    if (proof.kind !== "proof") throw new Error(JSON.stringify(proof));
    return unwrap(decodeProof(proof.bytes)).kind === creditBundle ? "delegate" : "bank";
  });
}

/** Unlike `eventually`, fails if a payment on the way does not settle. */
async function payUntilBundled(bic: string): Promise<void> {
  const deadline = patientNow() + 180_000;
  while ((await pay(bic)) !== "delegate") expect(patientNow(), "no payment is bundled").toBeLessThan(deadline);
}

scenario("the gateways' key and the operator's key cannot turn bundles on", async () => {
  for (const signer of ["", "delegate"]) await order(signer, delegation(singapore), "refused");
  expect(await pay(singapore)).toBe("bank");
});

const turnedOn = step("a bank turns them on for itself, within its limit, and no gateway restarts", async () => {
  await order(frankfurt, delegation(frankfurt));
  await payUntilBundled(frankfurt);
  expect(await Promise.all([pay(frankfurt, 10_001), pay(newYork)])).toEqual(["bank", "bank"]);
  expect(swarm.gateway(0).pid()).toBe(firstGatewayPid);
  const signed = (labels: string) => swarm.gateway(0).metric("gateway_signed_messages_total", labels);
  await eventually(async () => {
    expect(await signed(`bic="${frankfurt}",signer="delegate"`)).toBe(1);
    expect(await signed(`bic="${newYork}",signer="institution"`)).toBe(1);
  });
});

scenario("payments settle throughout a rotation, and end up in bundles of the new key", async () => {
  await turnedOn();
  delegateKey = await giveGatewaysKey("delegate");
  expect(await pay(frankfurt)).toBe("delegate");
  await order(frankfurt, delegation(frankfurt));
  await payUntilBundled(frankfurt);
});

scenario("a bank turns them off, from its next payment on", async () => {
  await turnedOn();
  await order(frankfurt, { kind: "delegate-institution", bic: frankfurt });
  expect(await pay(frankfurt)).toBe("bank");
});

scenario("a bank that is admitted later joins", async () => {
  const institution = { bic: amsterdam, key: await giveGatewaysKey(amsterdam), access: accessFor("CN=Amsterdam") };
  await govern(swarm, { kind: "add-institution", institution });
  const account = { institution: amsterdam, currency: "EUR", openingBalance: 1_000 };
  await govern(swarm, { kind: "open-account", account });
  await order(amsterdam, delegation(amsterdam));
  await swarm.patchSpec({ gateway: { institutions: [{ bic: amsterdam }] } });
  const tls = { ...swarm.tls, ...(await issueToBank("CN=Amsterdam")) };
  using bank = openBank({ bic: amsterdam, tls, gateways: () => [swarm.gateway(0).url] });
  await eventually(() => bank.balance());
  expect(await pay(amsterdam, 100, bank)).toBe("delegate");
});
