import { expect, test } from "vitest";
import { blockHash } from "../../../protocol/codec/block.ts";
import { type Finality, finalityDocument, verifyFinality } from "../../../protocol/ledger/proofs/finality-proof.ts";
import { startSwarm } from "../testing/swarm.ts";
import { anchorOf } from "../testing/trust-anchor.ts";

test("every final block is shown with its proof, through the ends of epochs too, and the same by every member", async () => {
  const swarm = await startSwarm({ seed: 44, parameters: { epochBlocks: 4, idleInterval: 50 } });
  const newest = () => swarm.status(0).finalizedHeight;
  await swarm.until(() => newest() >= 11 && swarm.status(1).finalizedHeight >= 11, 60_000);
  const anchor = anchorOf(swarm);
  async function shown(node: number, height: number) {
    const proof = await swarm.driver(node).services.finality(height);
    const verified = verifyFinality(proof && JSON.parse(JSON.stringify(finalityDocument(proof))), anchor);
    if (verified.kind === "refused") throw new Error(`height ${height} of ${node}: ${verified.reason}`);
    return verified.headers;
  }
  for (let height = 1; height <= 10; height++) {
    const [one, other] = [await shown(0, height), await shown(1, height)].map((headers) =>
      headers.find((header) => header.height === height),
    );
    expect(blockHash(one!)).toBe(blockHash(other!));
    // A closing block is shown after the block before it, because carriers have the same height.
    const [first] = await shown(0, height);
    expect(first?.height).toBe(one?.closing ? height - 1 : height);
  }
  expect((await shown(0, 0)).at(-1)?.height).toBeGreaterThan(8);
  // A reader with a later anchor gets only the handover of the block's own epoch, also of an earlier one.
  const { config } = verifyFinality(
    finalityDocument((await swarm.driver(0).services.finality(10))!),
    anchor,
  ) as Finality;
  expect(config.epoch).toBe(2);
  for (const height of [6, 10]) {
    const proof = (await swarm.driver(1).services.finality(height, config.epoch))!;
    expect(proof.handovers).toHaveLength(1);
    expect(verifyFinality(finalityDocument(proof), { ...anchor, config }).kind).toBe("final");
  }
  expect(await swarm.driver(0).services.finality(newest() + 1)).toBeUndefined();
});
