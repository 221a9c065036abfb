import * as fc from "fast-check";
import { expect, test } from "vitest";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { createProofs, type ProofsOptions } from "../queries/settlement-proofs.ts";
import { createSwarm, startSwarm } from "../testing/swarm.ts";
import { allMembers, submitUntilAccepted } from "../testing/swarm-helpers.ts";
import { encodeHandovers, followHandovers } from "./handover-transfer.ts";

/** Builds a chain of several epochs, and a member that serves its handovers from an epoch on. */
async function chainOfEpochs() {
  const swarm = await startSwarm({ seed: 37, parameters: { epochBlocks: 8, checkpointInterval: 5, idleInterval: 50 } });
  for (let i = 0; i < 6; i++) await submitUntilAccepted(swarm, i % 4, `a${i}`);
  await swarm.until(() => allMembers.every((i) => swarm.status(i).epoch > 3), 120_000);
  await swarm.until(() => swarm.nodes[0]!.store!.handovers.has(3), 20_000);
  const handovers = [...swarm.nodes[0]!.store!.handovers].map(([, bytes]) => bytes);
  return { chain: swarm.chain, keys: memberKeys(swarm.genesisConfig), handovers };
}

test("leads from genesis to the epoch, and keeps every step", async () => {
  const { keys, handovers } = await chainOfEpochs();
  const path = await followHandovers(3, keys, async () => encodeHandovers(handovers));
  expect(path).toMatchObject({ kind: "path", keys: { config: { epoch: 3 } } });
  expect(path.kind === "path" && path.handovers.map(({ epoch }) => epoch)).toEqual([1, 2, 3]);
  // The handovers come in several answers, each starting where the last one ended.
  const asked: number[] = [];
  const steps = await followHandovers(3, keys, async (from) => {
    asked.push(from);
    return encodeHandovers(handovers.slice(from, from + 1));
  });
  expect(steps).toMatchObject({ kind: "path" });
  expect(asked).toEqual([0, 1, 2]);
});

test("from a set that is not kept, the next one that is comes first", async () => {
  const { chain, keys, handovers } = await chainOfEpochs();
  const kept = new Map(handovers.map((bytes, i) => [i + 1, bytes] as const).filter(([epoch]) => epoch !== 1));
  const options: unknown = { chain, keys: () => keys, store: { handovers: kept } };
  const proofs = createProofs(options as ProofsOptions);
  expect(proofs.handoverPath(0, 3)).toEqual([kept.get(3)]);
  expect(proofs.handoverPath(1, 3)).toEqual([kept.get(2), kept.get(3)]);
});

test("stops when a peer has no more handovers, or sends an invalid one", async () => {
  const { keys, handovers } = await chainOfEpochs();
  const from = (bytes: Uint8Array | undefined) => followHandovers(3, keys, async () => bytes);
  expect(await from(undefined)).toEqual({ kind: "none" });
  expect(await from(encodeHandovers([]))).toEqual({ kind: "none" });
  expect(await from(encodeHandovers(handovers.slice(0, 2)))).toEqual({ kind: "none" });
  expect(await from(Uint8Array.of(9, 0, 0, 0, 1))).toMatchObject({ kind: "byzantine" });
  const whole = encodeHandovers(handovers.slice(0, 3));
  // An honest peer may lack the sets that lead from the asker's to these.
  const { members } = createSwarm({ seed: 37, members: 8 }).genesisConfig;
  const unrelatedKeys = memberKeys({ ...keys.config, members: members.slice(4) });
  expect(await followHandovers(3, unrelatedKeys, async () => whole)).toEqual({ kind: "none" });
  await fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), async (at, change) => {
      const broken = whole.slice();
      broken[at]! ^= change;
      const path = await from(broken);
      if (path.kind !== "path") return;
      // A handover whose epoch was lowered is skipped as known, and the next one may not need it.
      expect(path.handovers.length).toBeLessThan(3);
      for (const { epoch, bytes } of path.handovers) expect(bytes).toEqual(handovers[epoch - 1]);
    }),
    { numRuns: 60, examples: [[6750, 2]] },
  );
});
