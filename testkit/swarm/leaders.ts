/** Who led the final blocks, by their headers. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { hexToBytes } from "@noble/hashes/utils.js";
import { decodeHeader } from "../../protocol/codec/block.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import type { FinalityDocument } from "../../protocol/ledger/proofs/finality-proof.ts";
import type { Genesis } from "../../protocol/ledger/state/genesis.ts";
import { eventually } from "../wait.ts";
import type { Validator } from "./pods.ts";
import type { Swarm } from "./swarm.ts";

/**
 * Runs `work`, and returns the part of the blocks that became final at `witness` meanwhile whose leader is in the
 * region, 0 to 1. The swarm must still have the seats of its genesis.
 */
export async function shareLedBy(swarm: Swarm, region: string, witness: Validator, work: () => Promise<unknown>) {
  const { members }: Genesis = JSON.parse(readFileSync(swarm.view.layout.genesis, "utf8"));
  const finalHeight = async () => Number((await witness.admin.getStatus({})).finalizedHeight);
  const before = await finalHeight();
  await work();
  const last = await finalHeight();
  assert(last > before, "no block became final");
  let led = 0;
  for (let height = before + 1; height <= last; height++) {
    const proposer = await eventually(() => proposerOf(witness, height));
    if (members[proposer]?.region === region) led++;
  }
  return led / (last - before);
}

async function proposerOf({ admin, seat }: Validator, height: number): Promise<number> {
  const { proof } = await admin.getFinalBlock({ height: BigInt(height) });
  assert(proof !== "", `${seat} cannot prove block ${height}`);
  const { headers }: FinalityDocument = JSON.parse(proof);
  const header = headers.map((hex) => unwrap(decodeHeader(hexToBytes(hex)))).find((each) => each.height === height);
  assert(header, `the proof of block ${height} lacks its header`);
  return header.proposer;
}
