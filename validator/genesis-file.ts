/** Stores the genesis document on the volume: it is validated first, written once, and never replaced. */
import { toHex } from "../protocol/codec/binary-reader-writer.ts";
import type { Digest } from "../protocol/consensus/types.ts";
import { type Genesis, parseGenesis } from "../protocol/ledger/genesis.ts";
import type { Disk } from "./storage/disk-interface.ts";
import { readFile, replaceFile } from "./storage/file-helpers.ts";

export interface Chain {
  readonly genesis: Genesis;
  readonly chainId: Digest;
}

export type GenesisCheck =
  | { readonly kind: "ok"; readonly chain: Chain }
  /** `reason`: a sentence for the operator. */
  | { readonly kind: "refused"; readonly reason: string };

/** This process's seat and public keys, to be compared with the chain's. */
export interface OwnSeat {
  readonly seat: string;
  readonly blsKey: Uint8Array;
  readonly peerKey: Uint8Array;
}

/**
 * Parses a document and compares it with this seat's keys. If the chain does not name the seat, or names it with other
 * keys, this process follows as a learner: seats may join later, and may get new keys.
 */
export function checkGenesis(document: Uint8Array, own: OwnSeat): GenesisCheck {
  let json: unknown;
  try {
    json = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(document));
  } catch {
    return { kind: "refused", reason: "the genesis document is not JSON in UTF-8" };
  }
  const parsed = parseGenesis(json);
  if (parsed.kind === "refused") return { kind: "refused", reason: parsed.reasons.join("; ") };
  const { genesis, chainId } = parsed;
  const keys = { blsKey: toHex(own.blsKey), peerKey: toHex(own.peerKey) };
  for (const member of genesis.members) {
    const same = member.blsKey === keys.blsKey && member.peerKey === keys.peerKey;
    const shares = member.blsKey === keys.blsKey || member.peerKey === keys.peerKey;
    if (shares && !same)
      return { kind: "refused", reason: `the genesis document gives ${member.id} one of this volume's two keys` };
    if (shares && member.id !== own.seat)
      return {
        kind: "refused",
        reason: `the genesis document gives this volume's keys to ${member.id}, but it is ${own.seat}`,
      };
  }
  return { kind: "ok", chain: { genesis, chainId } };
}

/** Returns the stored document's bytes; undefined if there is none. */
export function readGenesis(disk: Disk, dataDir: string): Promise<Uint8Array | undefined> {
  return readFile(disk, genesisPath(dataDir));
}

/** Stores the document. Durable when it resolves. */
export function saveGenesis(disk: Disk, dataDir: string, document: Uint8Array): Promise<void> {
  return replaceFile(disk, genesisPath(dataDir), [document]);
}

function genesisPath(dataDir: string): string {
  return `${dataDir}/genesis.json`;
}
