import { expect, test } from "vitest";
import { operatorRanges } from "../../protocol/consensus/parameters.ts";
import { executedReason, supersededReason } from "../../protocol/ledger/governance-admission.ts";
import {
  epochEndingOwner,
  operatorAmongOwners,
  stolenBankKey,
  stolenOperatorKey,
} from "../simulator/mutants/scenarios/stolen-keys.ts";
import { seatRotation } from "./testing/governance-transactions.ts";
import { asInstitution, asOwner, delegationToThief, keyNamed, separateSites } from "./testing/named-keys.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allSettled, submitUntilAccepted } from "./testing/swarm-helpers.ts";

const submit = (swarm: Swarm, { bytes }: { readonly bytes: Uint8Array }) =>
  swarm.driver(0).services.submitGovernance(bytes);

test("after the runbook neither a stolen bank key nor its delegate pays", () => stolenBankKey.run(1));
test("an operator's key ends the chain neither by a version, nor by parameters, nor by dead keys", () =>
  stolenOperatorKey.run(1));
test("where others own a quorum, not even a leader with the operator's key ends the chain", () =>
  operatorAmongOwners.run(1));
test("a leader that owns its seat ends one epoch in 10 s, and voids no other owner's request", () =>
  epochEndingOwner.run(1));

test("a bank's requests are rate-limited, and those that wait end with its key", async () => {
  const swarm = await startSwarm({ seed: 1 });
  const { chainId, genesis } = swarm.chain;
  const bic = "QSWADEFFXXX";
  const request = (n: number) => asInstitution(chainId, 0, delegationToThief(bic, genesis.time + n));
  for (let n = 1; n <= 17; n++) {
    expect((await submit(swarm, request(n))).kind).toBe("accepted");
    await swarm.world.runFor(n < 17 ? 100 : 2_000);
  }
  // One that was executed is refused, and distinguished from one that never was.
  expect(await submit(swarm, request(16))).toEqual({ kind: "refused", reason: executedReason });
  expect(await submit(swarm, request(0))).toEqual({ kind: "refused", reason: supersededReason });
  expect((await submit(swarm, request(17))).kind).toBe("accepted");
  await submit(
    swarm,
    swarm.governance(0, { kind: "rotate-institution", bic, key: keyNamed("next"), overlapSeconds: 0 }),
  );
  await swarm.until(() => !swarm.driver(0).services.directory().institutions[0]?.delegate, 2_000);
  expect(await submit(swarm, request(17))).toEqual({ kind: "refused", reason: `not a good signature of ${bic}` });
});

test("an owner replaces a validator's keys without that validator, and the old ones hear nothing more", async () => {
  const swarm = await startSwarm({ seed: 2, learners: 1, sites: separateSites, parameters: { idleInterval: 200 } });
  await swarm.until(() => swarm.status(0).executedHeight > 1, 5_000);
  swarm.crash(3);
  await submit(swarm, asOwner(swarm.chain.chainId, 3, seatRotation(swarm, 3, swarm.signersOf(4))));
  await swarm.until(() => [0, 1, 2].every((node) => swarm.status(node).epoch === 1), 5_000);
  await swarm.start(3);
  await submitUntilAccepted(swarm, 0, "after");
  await swarm.until(allSettled(swarm, 10, [0, 1, 2, 4]), 10_000);
  await swarm.world.runFor(1_000);
  expect(swarm.settled(3)).toBe(0);
});

test.each([0, 1] as const)(
  "with end %i of every range of an operator, distant members still govern and pay",
  async (end) => {
    const parameters = Object.fromEntries(Object.entries(operatorRanges).map(([name, range]) => [name, range[end]]));
    const swarm = await startSwarm({ seed: 3, parameters });
    for (const from of swarm.nodes)
      for (const to of swarm.nodes) swarm.network.link(from.name, to.name, { delay: [140, 160] });
    swarm.crash(3);
    await submit(swarm, swarm.governance(0, { kind: "set-parameters", parameters: { minReveals: 5 } }));
    await swarm.until(() => swarm.status(0).epoch === 1, 20_000);
    await submitUntilAccepted(swarm, 0, "after");
    await swarm.until(allSettled(swarm, 10, [0, 1, 2]), 20_000);
  },
);
