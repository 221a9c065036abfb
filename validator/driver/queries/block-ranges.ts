/** Serves settled blocks as verifiable ranges, and their private payloads to archivers. */

import { createMutex } from "../../../lib/async/mutex.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import {
  encodedLength,
  encodeRange,
  hasReceipts,
  type RangeBlock,
} from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { encodeFinalBlocks, type FinalBlock, maxTrailingBlocks } from "../../../protocol/ledger/proofs/final-blocks.ts";
import { encodeBalances } from "../../../protocol/ledger/proofs/proven-balances.ts";
import { encodeHandover, type Handover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { encodeGenesis } from "../../../protocol/ledger/state/genesis.ts";
import { eraEndOf } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { baseHeight } from "../chain/open-ledger.ts";
import { readEraLeaves } from "../execution/receipt-history-store.ts";
import type { DriverContext } from "../options.ts";
import {
  type BalancesResult,
  BlockPrunedError,
  type RangeQuery,
  type RangeResult,
  type ValidatorServices,
} from "../service-interfaces.ts";
import { createMessageReader } from "./message-reader.ts";
import type { Proofs, ProofsOptions } from "./settlement-proofs.ts";

/** A range ends with the block that brings it to this size, bytes. */
const targetRangeBytes = 1 << 20;

export function createRangeQueries(
  options: ProofsOptions & Pick<DriverContext, "clock">,
  proofs: Proofs,
): Pick<ValidatorServices, "blockRange" | "privatePayloads"> {
  const { clock, store, settlement, ledger, chain } = options;
  const messages = createMessageReader(store, options.batches);

  async function readSettled(at: number): Promise<RangeBlock> {
    await clock.yield();
    const final = await store.finalBlock(toHeight(at));
    const executed = final && (await proofs.executedBlock(final.block));
    if (!executed) throw new BlockPrunedError(Math.max(at + 1, settlement.historyFrom));
    const { header, body } = final.block;
    const governance = body.governance.map(({ bytes }, i) => ({
      transaction: bytes,
      granted: executed.governance[i]?.granted === true,
    }));
    const { signed, resolutions, closings, sweeps, notifications } = executed;
    return {
      height: at,
      time: header.time,
      messages: signed,
      resolutions,
      closings,
      sweeps,
      notifications,
      governance,
    };
  }

  /**
   * Returns the blocks from `first` to the signed header, if that is near, and otherwise to the first one above `last`
   * that has a certificate of its own and names a root from `last` on. Undefined if one is not here.
   */
  async function readFinalBlocks(first: number, last: number, signed: Omit<Handover, "set" | "setPath">) {
    const isNear = signed.header.height <= last + maxTrailingBlocks;
    const blocks: FinalBlock[] = [];
    for (let at = first; at <= last + maxTrailingBlocks; at++) {
      await clock.yield();
      const read = () => store.finalBlock(toHeight(at));
      // The newest entries can be read once they are durable.
      const final = (await read()) ?? (await store.persist([]).then(read));
      if (!final) return undefined;
      const { block } = final;
      const isSigned = at === signed.header.height;
      const finalization = isSigned ? signed.finalization : final.finalization;
      const isOwn = finalization.block === block.hash;
      blocks.push(isOwn ? { block, finalization } : { block });
      if (isNear ? isSigned : isOwn && block.header.rootHeight >= last) break;
    }
    return encodeFinalBlocks(blocks);
  }

  async function blockRange(query: RangeQuery): Promise<RangeResult | undefined> {
    const { first, fromEpoch, knownDirectory } = query;
    const end = Math.min(eraEndOf(first), settlement.height, proofs.settledHeader(fromEpoch)?.header.rootHeight ?? 0);
    if (end < first) return undefined;
    const blocks: RangeBlock[] = [];
    let last = first - 1;
    for (let bytes = 0; last < end && bytes < targetRangeBytes;) {
      const block = await readSettled(++last);
      if (hasReceipts(block)) blocks.push(block);
      bytes += encodedLength(block);
    }
    const era = await readEraLeaves(store, toHeight(first));
    // The earlier header's state may have left memory while the blocks were read.
    const signed = proofs.settledHeader(fromEpoch);
    if (!signed || signed.header.rootHeight < last) return undefined;
    const { rootHeight } = signed.header;
    const state = ledger().stateProof(last, rootHeight, era);
    const firstPath = ledger().history.path(first - 1, rootHeight, era)?.era;
    const directory = ledger().directoryProof(rootHeight, knownDirectory);
    if (!state || !firstPath || !directory) throw new BlockPrunedError(eraEndOf(first) + 1);
    const genesis = first === baseHeight(chain) + 1 ? encodeGenesis(chain.genesis) : new Uint8Array(0);
    const range = encodeRange({ first, last, genesis, blocks, firstPath, proof: { ...state, ...signed } });
    const result = { range, handovers: signed.handovers.map(encodeHandover), ...directory };
    if (!query.withFinalBlocks) return result;
    const finalBlocks = await readFinalBlocks(first, last, signed);
    return finalBlocks && { ...result, finalBlocks };
  }

  async function balances({ fromEpoch }: RangeQuery): Promise<BalancesResult | undefined> {
    await clock.yield();
    const signed = proofs.settledHeader(fromEpoch);
    if (!signed || signed.header.rootHeight <= baseHeight(chain)) return undefined;
    const { rootHeight } = signed.header;
    const accounts = ledger().balancesProof(rootHeight);
    const state = ledger().stateProof(rootHeight, rootHeight);
    if (!accounts || !state) return undefined;
    return {
      balances: encodeBalances(accounts, { ...state, ...signed }),
      handovers: signed.handovers.map(encodeHandover),
    };
  }

  // One range at a time bounds memory, and the time taken from consensus.
  const ranges = createMutex();
  return {
    blockRange: (query) => (query.balances ? ranges(() => balances(query)) : ranges(() => blockRange(query))),
    async *privatePayloads(wanted) {
      for (const { height, message } of wanted) {
        await clock.yield();
        const signed = await messages.readSigned(toHeight(height), message);
        const content = signed && (await store.privatePayload(toHex(message), toHeight(height)));
        if (content) yield { message, content, zone: ledger().state.zones[signed.header.zone - 1] };
      }
    },
  };
}
