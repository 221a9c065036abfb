/** All balances under a settled state root (docs/reference/formats.md, Proven balances). */

import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter } from "../../codec/binary-reader-writer.ts";
import { parseCanonicalJson } from "../canonical-json.ts";
import { accountLength, createAccounts, readAccount } from "../state/accounts/accounts.ts";
import { currencyByNumber } from "../state/accounts/currencies.ts";
import type { ChainState } from "../state/chain-state.ts";
import { coverageLeaf, provesComponent } from "../trees/state-root.ts";
import { decodeRangeProof, encodeRangeProof, type RangeProof } from "./block-range-codec.ts";
import { decodeDirectory } from "./proven-directory.ts";
import { type TrustAnchor, verifySettledHeader } from "./settlement-proof.ts";
import { type Handover, writeSized } from "./settlement-proof-codec.ts";
import type { VerifierClock } from "./trust-anchor.ts";
import { refuse } from "./validator-set-handover.ts";

const parts = [
  "position",
  "positionPath",
  "accounts",
  "accountsPath",
  "directory",
  "directoryPath",
  "labels",
  "calendars",
  "leaves",
] as const;

/** Three components with their paths, and the labels, calendars and account leaves to which `accounts` commits. */
export type BalancesProof = Readonly<Record<(typeof parts)[number], Uint8Array>>;

export function encodeBalances(balances: BalancesProof, proof: RangeProof): Uint8Array {
  const out = createWriter();
  for (const part of parts) writeSized(out, balances[part]);
  out.bytes(encodeRangeProof(proof));
  return out.finish();
}

/** Returns undefined unless the bytes are the `count` leaves under `root`. */
function readLeaves(leaves: Uint8Array, count: number, root: Uint8Array) {
  if (leaves.length !== count * accountLength) return undefined;
  const all = Array.from({ length: count }, (_, i) =>
    readAccount(leaves.subarray(i * accountLength, (i + 1) * accountLength)),
  );
  return all.every((fields) => fields !== undefined) && bytesEqual(createAccounts(all).root(), root) ? all : undefined;
}

/**
 * Returns every account by index, after the block of `height` and `time` (ms since the Unix epoch). Balances are minor
 * units, may be negative, and include the money of the account's held and queued payments.
 */
export function verifyBalances(
  bytes: Uint8Array,
  handovers: readonly Handover[],
  anchor: TrustAnchor,
  clock: VerifierClock,
) {
  const input = createReader(bytes);
  const given = Object.fromEntries(parts.map((part) => [part, input.bytes(input.u32())])) as BalancesProof;
  const proof = !input.failed && decodeRangeProof(input.bytes(input.remaining));
  if (!proof) return refuse("the balances have an invalid layout");
  const trusted = verifySettledHeader(proof, handovers, anchor, clock);
  if (trusted.kind === "refused") return trusted;
  const root = hexToBytes(proof.header.root);
  const directory = decodeDirectory(given.directory);
  const leaves =
    directory &&
    provesComponent(root, "coverage", coverageLeaf(proof), proof.coveragePath) &&
    provesComponent(root, "position", sha256(given.position), given.positionPath) &&
    provesComponent(root, "institutions", directory.leaf, given.directoryPath) &&
    provesComponent(root, "accounts", sha256(given.accounts), given.accountsPath) &&
    bytesEqual(sha256(given.labels), given.accounts.subarray(64, 96)) &&
    bytesEqual(sha256(given.calendars), given.accounts.subarray(96, 128)) &&
    readLeaves(given.leaves, directory.owners.length, given.accounts.subarray(0, 32));
  if (!leaves) return refuse("the balances are not under the header's root");
  const labels = parseCanonicalJson(given.labels) as ChainState["accountLabels"];
  const accounts = leaves.map(({ institution, currency, balance }, index) => {
    const name = labels[index]?.name;
    const { bic } = directory.institutions[institution]!;
    return { institution: bic, currency: currencyByNumber(currency)!.code, ...(name && { name }), balance };
  });
  const position = createReader(given.position);
  const calendars = parseCanonicalJson(given.calendars) as ChainState["calendars"];
  return { kind: "proven", height: position.u64(), time: position.u64(), accounts, calendars, trusted } as const;
}
