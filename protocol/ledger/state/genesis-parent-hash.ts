/** The parent hash of block 1. No block has it. */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { concat, toHex } from "../../codec/binary-reader-writer.ts";
import { type Digest, digest } from "../../consensus/types.ts";

export function anchorHash(chainId: Digest): Digest {
  return digest(toHex(sha256(concat(utf8ToBytes("validator-swarm/v1/genesis"), hexToBytes(chainId)))));
}
