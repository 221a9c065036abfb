/** The genesis document or trust anchor from which everything is verified: from a file, or from the API server. */
import { hash } from "node:crypto";
import { type TrustedChain, trustAnchorFile, trustGenesis } from "../../client/trusted-chain.ts";
import type { Refused } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { tryReadFile } from "../client/read-file.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { findGenesis, type OpenAccess } from "./find-swarm-endpoints.ts";

type GenesisResult = { readonly kind: "trusted"; readonly genesis: TrustedChain } | Failed;

export async function loadTrustedGenesis(
  open: OpenAccess,
  swarm: string | undefined,
  file: string | undefined,
): Promise<GenesisResult> {
  if (file !== undefined) return loadGenesisFile(file);
  const found = await findGenesis(open, swarm);
  return found.kind === "failed" ? found : parseTrustedGenesis(found.document, found.name);
}

export interface TrustOptions {
  readonly swarm?: string;
  /** File with the trusted genesis document. */
  readonly genesis?: string;
  /** Anchor file. */
  readonly anchor?: string;
  /** ms. */
  readonly trustingPeriod?: number;
  /** True to require post-quantum seals. */
  readonly sealed?: boolean;
}

/** Loads the file that the options name, or else the anchor that the operator has published, or else genesis. */
export async function loadTrust(
  open: OpenAccess,
  { swarm, genesis, anchor, sealed }: TrustOptions,
): Promise<GenesisResult> {
  if (anchor !== undefined) return loadAnchorFile(anchor);
  if (genesis !== undefined) return loadGenesisFile(genesis);
  const found = await findGenesis(open, swarm);
  if (found.kind === "failed") return found;
  const first = parseTrustedGenesis(found.document, found.name);
  // The operator moves its anchor by BLS signatures.
  if (sealed) return first;
  const published = trustAnchorFile(found.anchor);
  return first.kind === "trusted" && published?.chainId === first.genesis.chainId
    ? { kind: "trusted", genesis: published }
    : first;
}

export function loadAnchorFile(file: string): GenesisResult {
  const text = tryReadFile(file)?.toString("utf8");
  if (text === undefined) return failed(exitCodes.usage, `${file} cannot be read.`);
  const genesis = trustAnchorFile(text);
  return genesis
    ? { kind: "trusted", genesis }
    : failed(exitCodes.usage, `${file} is not an anchor file. Make one with: swarm proof anchor create FILE`);
}

/** What the user can do when a verifier cannot decide. */
export const remedies: Readonly<Record<NonNullable<Refused["undecided"]>, string>> = {
  "anchor-expired": "Name a current one with --anchor FILE; see swarm proof anchor --help.",
  "signers-not-trusted":
    "It is forged, or validators have had new keys since. If it is genuine, swarm proof refresh FILE renews it.",
  "ahead-of-clock": "It is forged, or the clock is wrong.",
};

export function loadGenesisFile(file: string): GenesisResult {
  const document = tryReadFile(file)?.toString("utf8");
  return document === undefined
    ? failed(exitCodes.usage, `${file} cannot be read.`)
    : parseTrustedGenesis(document, file);
}

function parseTrustedGenesis(document: string, name: string): GenesisResult {
  const trusted = trustGenesis(document);
  if (trusted.kind === "invalid") return failed(exitCodes.usage, `${name}: ${trusted.reason}.`);
  // With a repeated field, a person could read other members in the file than this program does.
  if (hash("sha256", document) === trusted.genesis.chainId) return trusted;
  const advice = "Use the published genesis.json byte for byte, without added spaces or a final newline";
  return failed(exitCodes.usage, `${name} was reformatted or edited: its SHA-256 is not a chain id. ${advice}.`);
}
