/**
 * The headers and bodies that go with a block range (docs/reference/formats.md, Final blocks). A range says what its
 * blocks did to the banks. Executing them again also needs their times, proposers and ends of epochs.
 */

import { createReader, createWriter } from "../../codec/binary-reader-writer.ts";
import { decodeBlock, encodeBlock, headerLength } from "../../codec/block.ts";
import { decodeCertificate, encodeCertificate } from "../../codec/certificate.ts";
import type { Block, Certificate } from "../../consensus/types.ts";
import { writeSized } from "./settlement-proof-codec.ts";

export interface FinalBlock {
  readonly block: Block;
  /** Absent if only a later block's certificate has made it final. Decoding does not verify it. */
  readonly finalization?: Certificate | undefined;
}

/** How many blocks may follow a range's last one, to reach a block that has a certificate of its own. */
export const maxTrailingBlocks = 256;

export function encodeFinalBlocks(blocks: readonly FinalBlock[]): Uint8Array {
  const out = createWriter(768 * blocks.length);
  for (const { block, finalization } of blocks) {
    const { header, body } = encodeBlock(block);
    out.bytes(header);
    writeSized(out, body);
    writeSized(out, finalization ? encodeCertificate(finalization) : new Uint8Array(0));
  }
  return out.finish();
}

/** Returns undefined unless the bytes are blocks of consecutive heights, each the child of the one before. */
export function decodeFinalBlocks(bytes: Uint8Array): readonly FinalBlock[] | undefined {
  const input = createReader(bytes);
  const blocks: FinalBlock[] = [];
  while (input.remaining > 0) {
    const block = decodeBlock({ header: input.bytes(headerLength), body: input.bytes(input.u32()) });
    const signed = input.bytes(input.u32());
    const finalization = signed.length > 0 ? decodeCertificate(signed) : undefined;
    if (input.failed || block.kind === "refused" || finalization?.kind === "refused") return undefined;
    const { parent, height } = block.value.header;
    const before = blocks.at(-1)?.block;
    if (before && (parent !== before.hash || height !== before.header.height + 1)) return undefined;
    blocks.push({ block: block.value, finalization: finalization?.value });
  }
  return blocks;
}
