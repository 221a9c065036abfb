import { expect, test } from "vitest";
import { lateViews } from "../../protocol/consensus/parameters.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { followReport } from "../../protocol/ledger/proofs/chain-report-verification.ts";
import { genesisAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { buildProposalTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { chainReportMessage } from "../rpc/services/to-proto.ts";
import { keyNamed, newGovernors, separateSites } from "./testing/named-keys.ts";
import { signerNamed } from "./testing/payment-messages.ts";
import { startSwarm } from "./testing/swarm.ts";
import { allSettled, submitUntilAccepted } from "./testing/swarm-helpers.ts";

test("on an idle chain, decisions beyond the leaders' quotas hold up neither a suspension nor each other", async () => {
  const swarm = await startSwarm({ seed: 1 });
  const { services } = swarm.driver(0);
  const bic = "QSWADEFFXXX";
  const isSuspended = () => services.directory().institutions[0]?.suspended === true;
  const large: ActionDocument = { kind: "route-parties", parties: Array(600).fill("KLNBDE33XXX"), through: bic };
  for (let nonce = 0; nonce < 5; nonce++) await services.submitGovernance(swarm.governance(nonce, large).bytes);
  await swarm.until(() => swarm.status(0).executedHeight > 12, 2_000);
  await services.submitGovernance(swarm.governance(0, { kind: "suspend-institution", bic }).bytes);
  await swarm.until(isSuspended, 200);
  await services.submitGovernance(swarm.governance(0, { kind: "resume-institution", bic }).bytes);
  await swarm.until(() => !isSuspended(), 5_000);
  expect(swarm.status(0).view).toBeGreaterThan(lateViews);
});

test("three banks expel the fourth, each through its own validator; payments and readers of proofs go on", async () => {
  const swarm = await startSwarm({ seed: 1, sites: separateSites, parameters: { idleInterval: 200 } });
  const { chainId, genesis } = swarm.chain;
  const rest = [2, 0, 1];
  const untilEpoch = (epoch: number) =>
    swarm.until(() => rest.every((node) => swarm.status(node).epoch === epoch), 20_000);
  const owners = [0, 1, 2, 3].map((n) => `owner ${n}`);
  const keys = owners.map(keyNamed);
  const replace = swarm.governance(0, newGovernors(chainId, 3, owners));
  await swarm.driver(0).services.submitGovernance(replace.bytes);
  await untilEpoch(1);
  swarm.crash(3);
  const proposal = {
    action: { kind: "expel-site", site: "site-3" },
    expiresAt: genesis.time + 3_600_000,
    nonce: 0,
  } as const;
  for (const node of rest) {
    const { executedHeight, epoch } = swarm.status(node);
    expect(epoch).toBe(1);
    const { bytes } = buildProposalTransaction(chainId, "approval", proposal, [
      { key: keys[node]!, sign: signerNamed(`owner ${node}`).sign },
    ]);
    expect(await swarm.driver(node).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => rest.every((each) => swarm.status(each).governanceHeight > executedHeight), 20_000);
  }
  // The pools are lost, so the decision has to come from chain state.
  for (const node of rest) swarm.crash(node);
  for (const node of rest) await swarm.start(node);
  await untilEpoch(2);
  await submitUntilAccepted(swarm, 0, "after");
  await swarm.until(allSettled(swarm, 10, rest), 5_000);
  const {
    handovers = [],
    header,
    finalization,
  } = chainReportMessage(await swarm.driver(0).services.chainReport(0, []));
  const followed = followReport(
    genesisAnchor(genesis, chainId, signatureChecks),
    { handovers, header: header!, finalization: finalization! },
    signatureChecks,
  );
  expect(followed).toMatchObject({ kind: "reached", next: { set: { members: { length: 3 } } } });
});
