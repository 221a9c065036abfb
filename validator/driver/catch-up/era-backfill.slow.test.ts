import { expect, test } from "vitest";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { height } from "../../../protocol/consensus/types.ts";
import { decodeProof, type Proof, verifyProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { dayMs, startHistory } from "../testing/retired-keys.ts";
import { awaitResult, tamperWithReplies } from "../testing/swarm-helpers.ts";

test("a saved proof is refreshed on day 400 by a validator that never had its block", async () => {
  let lies = true;
  const port = tamperWithReplies((_, protocol, truth) =>
    protocol === "fetch-leaves" && lies ? truth.with(0, truth[0]! ^ 1) : truth,
  );
  const history = await startHistory([0], 1, {
    members: 1,
    learners: 1,
    parameters: { checkpointInterval: 100 },
    port,
  });
  const { swarm } = history;
  await history.passBlocks(eraBlocks);
  const early = unwrap(decodeProof(history.saved));
  const late = unwrap(decodeProof(await history.refresh()));
  expect([early.history.current, late.history.current]).toEqual([true, false]);
  for (const days of [1, 399]) await history.skip(days * dayMs);
  await history.passBlocks(100);

  await swarm.start(1);
  const joined = swarm.nodes[1]!;
  const isRefused = () =>
    joined.events.some((event) => event.kind === "peer-penalized" && event.reason.includes("leaves"));
  await swarm.until(isRefused, 120_000);
  async function refresh(saved: Proof) {
    const result = await awaitResult(swarm, swarm.driver(1).services.refreshProof(saved, 0));
    return result.kind === "none" ? result : verifyProof(result.bytes, await history.anchor(), { now: history.now() });
  }
  // A proof from after the end of its era needs nothing but the state.
  expect(await refresh(late)).toMatchObject({ kind: "settled", height: early.height });
  expect(await refresh(early)).toEqual({ kind: "none", reason: "the history around its block is not kept here" });
  lies = false;
  await swarm.until(() => joined.store!.history.hasLeaves(eraBlocks), 120_000);
  expect(await refresh(early)).toMatchObject({ kind: "settled", height: early.height });
  expect(await awaitResult(swarm, joined.store!.finalBlock(height(early.height)))).toBeUndefined();
});
