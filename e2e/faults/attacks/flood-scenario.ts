/**
 * A bank or a delegate floods the validators with each kind of record for two minutes. The payments of all
 * banks that it does not sign for settle, and a suspension executes.
 */
import { setTimeout } from "node:timers/promises";
import { expect } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { operatorSubject } from "../../../operator/objects/names.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { type Digest, digest } from "../../../protocol/consensus/types.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import { decisionOf } from "../../../protocol/ledger/testing/chain.ts";
import { recordBound, timeBound } from "../../../testkit/bounds.ts";
import { govern, governorSeed, oneGovernor, publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { startFlood } from "./record-flood.ts";

const floodMs = 120_000;
/** Time between two payments of each other bank. */
const intervalMs = 200;
/** A flooded bank's share, enough to fill its slots first. Two cores do not reach the default in two minutes. */
const ids = 1_000_000;

const senders = [frankfurt, newYork, singapore, stockholm];
/** Is paid by Stockholm, which the others pay. The other banks' feeds are filled by the flood's own records. */
const payee = "QSWEFIHHXXX";
/** Is suspended while blocks are full of the flood. At its share, most of a flood no longer reaches them. */
const bystander = "QSWFNOKKXXX";
/** In the order of their indexes. */
const bics = [...senders, payee, bystander];
const account = { currency: "EUR", balance: "1000000.00", confirmInstant: true, queue: true };
export const spec = {
  genesis: {
    governance: oneGovernor,
    institutions: bics.map((bic) => ({ bic, name: bic })),
    accounts: bics.map((institution) => ({ institution, ...account })),
  },
};

const signerOf = (seed: string) => ed25519Signer(Buffer.from(seed, "hex"));

async function useOf(swarm: Swarm, bic: string, resource: string): Promise<number> {
  const { shares } = await swarm.bank(bic).get("/accounts");
  return shares.find((each: { resource: string }) => each.resource === resource).used;
}

/** Returns the milliseconds, by the wall clock, from the submission until every validator has executed it. */
async function suspend(swarm: Swarm, chainId: Digest, bic: string): Promise<number> {
  const action: ActionDocument = { kind: "suspend-institution", bic };
  const governor = { key: publicKeyOf(governorSeed), sign: signerOf(governorSeed).sign };
  const tls = await swarm.issue(operatorSubject);
  using operator = connectValidator(swarm.validator(0).url, { tls: () => tls });
  const began = Date.now();
  await operator.admin.submitGovernance({ transaction: decisionOf(chainId, began, action, 0, [governor]).bytes });
  for (const { settlement } of swarm.validators())
    await eventually(async () =>
      expect((await settlement.getDirectory({})).institutions[bics.indexOf(bic)]?.suspended).toBe(true),
    );
  return Date.now() - began;
}

/** Floods in the name of `flooded`, of which Frankfurt is one, with the key of this seed. Returns the figures. */
export async function expectOthersUnharmed(swarm: Swarm, seed: string, flooded: readonly string[]): Promise<string> {
  for (const bic of flooded) await govern(swarm, { kind: "set-share", bic, share: { ids } });
  const chainId = digest(toHex((await swarm.validator(0).settlement.getDirectory({})).chainId));
  const banks = flooded.map((bic) => bics.indexOf(bic));
  const others = senders.filter((bic) => !flooded.includes(bic));
  const opening = await swarm.bank(stockholm).balance();
  const runs = others.map((bic) =>
    swarm.bank(bic).pay(bic === stockholm ? payee : stockholm, { count: Number.POSITIVE_INFINITY, intervalMs }),
  );
  await using flood = startFlood(swarm, { chainId, signer: signerOf(seed), banks, victim: bics.indexOf(singapore) });
  const floodEnd = setTimeout(floodMs);
  await eventually(async () => expect(await useOf(swarm, frankfurt, "ids")).toBeGreaterThan(ids / 3), floodMs);
  const atPeakMs = await suspend(swarm, chainId, bystander);
  await floodEnd;
  await timeBound("faults/flood-last-payments", () =>
    Promise.all(runs.map((run) => run.expectSettledOnce({ balances: false }))),
  );
  const paid = runs.map(({ uetrs }) => uetrs.length);
  const received = paid.reduce((sum, count, i) => sum + (others[i] === stockholm ? -count : count), 0);
  expect(await swarm.bank(stockholm).balance()).toBe(opening + 100 * received);

  const answers = JSON.stringify(Object.fromEntries(flood.answers));
  expect(answers).toContain("share of remembered ids");
  expect(answers).toContain("share of waiting payments");
  for (const bic of flooded) expect(await useOf(swarm, bic, "ids")).toBeLessThanOrEqual(ids);
  for (const [i, bic] of others.entries())
    expect(await useOf(swarm, bic, "ids")).toBeLessThanOrEqual(3 * runs[i]!.uetrs.length);
  expect((await swarm.cli("balance", frankfurt, "--shares")).stdout).toMatch(/^ *ids .* (9\d|100)$/m);

  const tookMs = await suspend(swarm, chainId, frankfurt);
  await eventually(async () => expect(await useOf(swarm, frankfurt, "waiting")).toBe(0));
  const figures = `${paid.join(" + ")} payments settled; suspended in ${atPeakMs} and ${tookMs} ms; ${answers}`;
  recordBound("faults/flood-suspension", Math.max(atPeakMs, tookMs));
  // A bank that is kept waiting sends fewer.
  recordBound("faults/flood-rate", Math.min(...paid) / (floodMs / intervalMs));
  return figures;
}
