/** Ranges with one changed or omitted record, as a dishonest source would make them. */

import { concat } from "../../protocol/codec/binary-reader-writer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import { messageHeaderLength, recordLeaves, recordOffset, strideOf } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import {
  decodeRange,
  encodeRange,
  hasReceipts,
  type RangeBlock,
  type RangeMessage,
} from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { RangeResponse } from "../cursor.ts";

const headerOffset = { count: 88, recordsRoot: 96 };
const fields = ["amount", "creditor", "debtor", "uetr", "valueDate"] as const;

/** Repairs the header's count and root, so that only the chain's certificate can expose the change. */
function withRecords({ signed }: RangeMessage, records: Uint8Array, codes: Uint8Array): RangeMessage[] {
  if (codes.length === 0) return [];
  const bytes = Buffer.concat([signed.bytes.subarray(0, messageHeaderLength), records]);
  bytes.writeUInt32LE(codes.length, headerOffset.count);
  bytes.set(merkleRoot(recordLeaves(signed.header.kind, records)), headerOffset.recordsRoot);
  return [{ signed: { ...signed, bytes }, codes }];
}

const without = (bytes: Uint8Array, at: number, length: number) =>
  concat(bytes.subarray(0, at), bytes.subarray(at + length));

function* changesOf(block: RangeBlock): Generator<[string, Partial<RangeBlock>]> {
  const { messages, resolutions, governance } = block;
  for (const [i, each] of governance.entries()) {
    yield [`transaction ${i} omitted`, { governance: governance.toSpliced(i, 1) }];
    yield [`outcome of transaction ${i}`, { governance: governance.with(i, { ...each, granted: !each.granted }) }];
  }
  for (const [i, each] of resolutions.entries()) {
    yield [`resolution ${i} omitted`, { resolutions: resolutions.toSpliced(i, 1) }];
    yield [`code of resolution ${i}`, { resolutions: resolutions.with(i, { ...each, code: each.code ? 0 : 1 }) }];
  }
  for (const [m, message] of messages.entries()) {
    const { codes, signed } = message;
    const [records, stride] = [signed.records, strideOf(signed.header.kind)];
    const replace = (newRecords: Uint8Array, newCodes = codes) => ({
      messages: messages.toSpliced(m, 1, ...withRecords(message, newRecords, newCodes)),
    });
    for (const [i, code] of codes.entries()) {
      yield [`record ${m}.${i} omitted`, replace(without(records, i * stride, stride), without(codes, i, 1))];
      yield [`code of record ${m}.${i}`, replace(records, codes.with(i, code ? 0 : 1))];
      for (const field of fields) {
        const at = i * stride + recordOffset[field];
        yield [`${field} of record ${m}.${i}`, replace(records.with(at, records[at]! ^ 1))];
      }
    }
  }
}

/** Yields `count` different forgeries, from the blocks in turn. Each record gives seven; throws if they are too few. */
export function* forgeries(
  response: RangeResponse,
  count: number,
): Generator<{ what: string; response: RangeResponse }> {
  const range = unwrap(decodeRange(response.range));
  const turns = range.blocks.map((block, at) => ({ block, at, changes: changesOf(block) }));
  for (let made = 0; made < count;) {
    const turn = turns.shift();
    if (!turn) throw new Error(`the range allows only ${made} forgeries`);
    const next = turn.changes.next();
    if (next.done) continue;
    turns.push(turn);
    made += 1;
    const [what, change] = next.value;
    const blocks = range.blocks.with(turn.at, { ...turn.block, ...change }).filter(hasReceipts);
    const forged = { ...response, range: encodeRange({ ...range, blocks }) };
    yield { what: `block ${turn.block.height}: ${what}`, response: forged };
  }
}
