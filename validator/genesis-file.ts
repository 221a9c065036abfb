/** Stores the genesis document on the volume: it is validated first, written once, and never replaced. */

import { tryParseJson } from "../lib/json.ts";
import { readNamedFile } from "../lib/service/config.ts";
import { bytesEqual, toHex } from "../protocol/codec/binary-reader-writer.ts";
import { parseAnchor } from "../protocol/ledger/proofs/trust-anchor.ts";
import { encodeGenesis, parseGenesis } from "../protocol/ledger/state/genesis.ts";
import type { ValidatorConfig } from "./config.ts";
import type { Chain } from "./driver/chain/open-ledger.ts";
import type { Disk } from "./storage/disk-interface.ts";
import { readFile, replaceFile } from "./storage/file-helpers.ts";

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
 * keys, this process follows as a learner: seats may join later, and may get new keys. `anchorFile`: the text of a
 * trust anchor; "" if there is none.
 */
export function checkGenesis(document: Uint8Array, own: OwnSeat, anchorFile = ""): GenesisCheck {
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
  const anchor = parseAnchor(tryParseJson(anchorFile));
  if (anchorFile !== "" && anchor?.config.chainId !== chainId)
    return { kind: "refused", reason: "the trust anchor is damaged, or of another chain than the genesis document" };
  return { kind: "ok", chain: { genesis, chainId, anchor } };
}

/** Returns the document as it is stored and hashed, whatever its formatting; an invalid one unchanged. */
function normalizeGenesis(document: Uint8Array): Uint8Array {
  const parsed = parseGenesis(tryParseJson(new TextDecoder().decode(document)));
  return parsed.kind === "ok" ? encodeGenesis(parsed.genesis) : document;
}

export const isSameGenesis = (a: Uint8Array, b: Uint8Array): boolean =>
  bytesEqual(normalizeGenesis(a), normalizeGenesis(b));

/** Returns the stored document's bytes; undefined if there is none. */
export function readGenesis(disk: Disk, dataDir: string): Promise<Uint8Array | undefined> {
  return readFile(disk, genesisPath(dataDir));
}

/** Returns the text of the configured trust anchor, else of the one that came with the genesis document, else "". */
export async function readAnchor(disk: Disk, { anchor, dataDir }: ValidatorConfig): Promise<string> {
  const bytes = anchor === undefined ? await readFile(disk, anchorPath(dataDir)) : readNamedFile(anchor, "anchor");
  return new TextDecoder().decode(bytes);
}

/** Stores the document, and before it the trust anchor, if any. Durable when it resolves. */
export async function saveGenesis(disk: Disk, dataDir: string, document: Uint8Array, anchor = ""): Promise<void> {
  if (anchor !== "") await replaceFile(disk, anchorPath(dataDir), [Buffer.from(anchor)]);
  await replaceFile(disk, genesisPath(dataDir), [normalizeGenesis(document)]);
}

const anchorPath = (dataDir: string) => `${dataDir}/anchor.json`;

function genesisPath(dataDir: string): string {
  return `${dataDir}/genesis.json`;
}
