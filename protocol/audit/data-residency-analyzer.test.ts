import { expect, test } from "vitest";
import { createSwarm } from "../../validator/driver/testing/swarm.ts";
import { digestOf, testBlock } from "../../validator/storage/testing.ts";
import { sealBlock } from "../codec/block.ts";
import { encodeGossip, type Gossip } from "../codec/gossip.ts";
import { seatIndex } from "../consensus/types.ts";
import { signAttestation } from "../crypto/zone-certificate.ts";
import { createResidencyAnalyzer, type ZonedBatch } from "./data-residency-analyzer.ts";
import { batchRecord } from "./testing/trails.ts";
import { type FinalBlock, maxHeaders } from "./trail/final-blocks.ts";

const blocks = 3_000;
/** Interval of blocks whose certificate is forged. */
const forgedBlocks = 200;
/** Maximum block interval of an idle chain. */
const blockMs = 60_000;

const uetrOf = (payment: number) => payment.toString(16).padStart(32, "0");

test.each([50, maxHeaders])("of %i blocks proven at once, each payment of a zone is shown, in order", (atOnce) => {
  const { genesisConfig: set, signersOf } = createSwarm({ seed: 1, zones: [[], ["EU"], [], []] });
  const residency = createResidencyAnalyzer(() => true);
  const reported: ZonedBatch[] = [];
  let proven: FinalBlock[] = [];
  let maxHeld = 0;
  for (let at = 1; at <= blocks; at++) {
    // The swarm hibernates for a week in the middle.
    const time = at * blockMs + (at > blocks / 2 ? 7 * 86_400_000 : 0);
    const receive = (message: Gossip) =>
      residency.addRecord({ kind: "message", direction: "received", time, party: "", content: encodeGossip(message) });
    const batch = digestOf(`batch ${at}`);
    residency.addRecord(batchRecord(time, batch, uetrOf(at)));
    const { header, body } = testBlock(at, [batch]);
    const signature = signAttestation(signersOf(at % forgedBlocks === 0 ? 0 : 1).peer, set.chainId, batch);
    const certificate = { signers: [seatIndex(1)], signature };
    const batches = body.batches.map((reference) => ({ ...reference, zone: "EU", certificate }));
    const block = sealBlock(header, { ...body, batches }, undefined);
    const proposal = { block, signature: new Uint8Array(64), finalization: undefined };
    receive({ kind: "proposal", proposal });
    proven.push({ hash: block.hash, header: block.header, set });
    if (at % atOnce === 0) {
      reported.push(...residency.addFinalBlocks(proven));
      proven = [];
    }
    maxHeld = Math.max(maxHeld, residency.held);
  }
  // However long the chain is.
  expect(maxHeld).toBeLessThan(1_000 + 3 * atOnce);
  reported.push(...residency.addFinalBlocks(proven), ...residency.end());
  expect(reported.map(({ height }) => height)).toEqual(Array.from({ length: blocks }, (_, i) => i + 1));
  for (const { height, payments, members } of reported) {
    expect(payments).toEqual([uetrOf(height)]);
    expect(members).toMatchObject([{ seat: "seat-1", signed: height % forgedBlocks !== 0 }]);
  }
});
