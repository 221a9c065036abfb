/** Two histories of one genesis: in the real one every seat gets new keys, and three retired keys forge the other. */
import { expect } from "vitest";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { type TrustAnchor, trustedSetAfter } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { seatRotation } from "./governance-transactions.ts";
import { createSwarm, type SwarmOptions } from "./swarm.ts";
import { allMembers, awaitResult, submitUntilAccepted } from "./swarm-helpers.ts";
import { anchorOf, clockOf } from "./trust-anchor.ts";

export const dayMs = 86_400_000;
/** A learner of genesis that neither history has started. */
export const newcomer = 8;

export type History = Awaited<ReturnType<typeof startHistory>>;

/** Starts these nodes, settles one payment, and saves its proof. The last node answers queries. */
export async function startHistory(nodes: readonly number[], amount: number, options: Partial<SwarmOptions> = {}) {
  let offset = 0;
  const swarm = createSwarm({ seed: 61, learners: 5, clock: () => ({ offset }), ...options });
  for (const node of nodes) await swarm.start(node);
  const services = () => swarm.driver(nodes.at(-1) ?? 0).services;
  async function passBlocks(count = 3): Promise<void> {
    const { settledHeight } = services().status();
    await swarm.until(() => services().status().settledHeight >= settledHeight + count, 60_000 + 1_000 * count);
  }
  await submitUntilAccepted(swarm, 0, "a", 1, amount);
  await swarm.until(() => swarm.settled(0) === 1, 60_000);
  await passBlocks();
  await passBlocks();
  const first = await awaitResult(swarm, services().proof(0, swarm.uetr("a", 0)));
  if (first.kind === "none") throw new Error(first.reason);
  const saved = first.bytes;
  async function refresh(): Promise<Uint8Array> {
    const result = await awaitResult(swarm, services().refreshProof(unwrap(decodeProof(saved)), 0));
    if (result.kind === "none") throw new Error(result.reason);
    return result.bytes;
  }
  return {
    swarm,
    services,
    saved,
    refresh,
    passBlocks,
    now: () => clockOf(swarm).now + offset,
    /** Moves every clock ahead, until blocks have the new date. */
    async skip(milliseconds: number): Promise<void> {
      offset += milliseconds;
      for (const { clock, driver } of swarm.nodes) {
        clock.wakeAfter(milliseconds);
        driver?.services.confirmDate(clock.now().wall);
      }
      await passBlocks();
    },
    /** Returns this history's newest set as an anchor, without verifying it. */
    async anchor(): Promise<TrustAnchor> {
      const proof = unwrap(decodeProof(await refresh()));
      return { ...anchorOf(swarm), ...trustedSetAfter(proof) };
    },
  };
}

/** Pays 1, then hands the four seats to nodes 4 to 7 in epochs 1 to 4. */
export async function startRealHistory(options: Partial<SwarmOptions> = {}): Promise<History> {
  const history = await startHistory([0, 1, 2, 3, 4, 5, 6, 7], 1, options);
  await rotateAllSeats(history);
  return history;
}

/** Hands the four seats to nodes 4 to 7 in epochs 1 to 4, and stops their former holders. */
export async function rotateAllSeats({ swarm, passBlocks }: History): Promise<void> {
  for (const seat of allMembers) {
    const { bytes } = swarm.governance(seat, seatRotation(swarm, seat, swarm.signersOf(4 + seat)));
    expect(await swarm.driver(seat === 0 ? 1 : 4).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => [4, 5, 6, 7].every((node) => swarm.status(node).epoch === seat + 1), 60_000);
    swarm.crash(seat);
    await passBlocks();
  }
}

/** Pays 900 million with three keys of genesis alone. */
export const startForgedHistory = (options: Partial<SwarmOptions> = {}) =>
  startHistory([0, 1, 2], 900_000_000, options);

/** Ends epochs without changing a key, until this one has begun. */
export async function advanceToEpoch({ swarm, services, passBlocks }: History, epoch: number): Promise<void> {
  for (let at: number = services().status().epoch; at < epoch; at++) {
    const action = { kind: "set-parameters", parameters: { checkpointInterval: 1_001 + at } } as const;
    expect(await services().submitGovernance(swarm.governance(at, action).bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => services().status().epoch > at, 60_000);
  }
  await passBlocks();
}
