/** Whatever one member proposes or sends, the others' audit trails grow at most twice as fast. */
import { beforeAll, expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { type Body, type GovernanceTransaction, view } from "../../protocol/consensus/types.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { buildInstitutionTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { alterProposal, type Strategy, substituteProposals } from "../simulator/strategies/strategy.ts";
import { startWithAttacker } from "./testing/byzantine.ts";
import { seeded } from "./testing/payment-messages.ts";
import { createSwarm } from "./testing/swarm.ts";

const options = { seed: 1, trails: true, parameters: { idleInterval: 50 }, segmentBytes: 1 << 22 };
const { chain, governance } = createSwarm(options);
const views = 40;

/** Returns the size of a correct member's trail after `views` views, and how many blocks it refused. */
async function run(misbehave: Strategy["misbehave"]) {
  const swarm = await startWithAttacker(misbehave, options);
  const { disk, store } = swarm.nodes[0]!;
  await swarm.until(() => swarm.status(0).view > views, 60_000);
  await store!.trail!.publish();
  const bytes = [...disk.files()].reduce((sum, [path, size]) => sum + (path.includes("/audit/") ? size : 0), 0);
  const refusals = swarm.nodes[0]!.events.filter(
    (event) => event.kind === "vote-cast" && event.reason === "invalid-proposal",
  );
  return { bytes, refusals: refusals.length };
}

let honestBytes = 0;
beforeAll(async () => {
  honestBytes = (await run(() => ({}))).bytes;
});

const limits = Array.from({ length: 1_000 }, (_, n) => currencyByNumber(n)?.code ?? [])
  .flat()
  .slice(0, 64)
  .map((currency) => ({ currency, perPaymentLimit: 9e15, perDayLimit: 9e15 }));

function order(sign: (bytes: Uint8Array) => Uint8Array): GovernanceTransaction {
  const delegate = { key: "1".repeat(64), limits };
  return buildInstitutionTransaction(
    chain.chainId,
    { kind: "delegate-institution", bic: "QSWADEFFXXX", delegate, signedAt: 1 },
    sign,
  );
}

const unsigned = order(() => new Uint8Array(64));
const decision = governance(7, {
  kind: "fund",
  institution: "QSWADEFFXXX",
  currency: "EUR",
  amount: 1,
  reference: "T2-1",
});

test.each<[string, Body["governance"], number]>([
  ["full of unsigned orders", Array(32).fill(unsigned), 0],
  ["with one unsigned order", [unsigned], 0],
  ["that repeat a signed order", [order(ed25519Signer(seeded("institution 0")).sign)], 2],
  ["full of one decision", Array(64).fill(decision), 0],
])("blocks %s cost their leader its turns, and fill no trail", async (_, transactions, allowed) => {
  let attacks = 0;
  const { bytes, refusals } = await run((member) => ({
    onSend: substituteProposals(member, (proposal) => {
      if (proposal.block.header.view <= views) attacks += 1;
      return alterProposal(member, proposal, {}, { governance: transactions });
    }),
  }));
  expect(attacks).toBeGreaterThan(5);
  expect(refusals).toBe(attacks - allowed);
  expect(bytes).toBeLessThan(2 * honestBytes);
});

test("useless certificates fill no trail", async () => {
  let sent = 0;
  const { bytes } = await run((member) => ({
    onSend(message, original) {
      member.broadcast(original);
      if (message.kind !== "vote" || message.vote.kind !== "notarize") return;
      const past = view(Math.max(1, message.vote.view - 3));
      const certificate = { ...message.vote, view: past, signers: member.seats, signature: new Uint8Array(4 * 64) };
      for (let i = 0; i < 14; i++, sent++) member.broadcast({ kind: "certificate", certificate });
    },
  }));
  expect(sent).toBeGreaterThan(10 * views);
  expect(bytes).toBeGreaterThan(1.1 * honestBytes);
  expect(bytes).toBeLessThan(2 * honestBytes);
});
