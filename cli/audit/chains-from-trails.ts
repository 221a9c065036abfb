/** Chains reconstructed from audit trails, and the trail heads anchored in each. */
import { basename, join } from "node:path";
import type { TrustedChain } from "../../client/trusted-chain.ts";
import {
  type AnchorCheck,
  type AnchorResult,
  createAnchorCheck,
  isArchivedPrefix,
} from "../../protocol/audit/trail/anchor-check.ts";
import {
  type AnchoredHead,
  type CertifiedBlock,
  type ChainReader,
  collectAnchoredHeads,
  createChainReader,
  type FinalBlock,
} from "../../protocol/audit/trail/final-blocks.ts";
import { type AuditRecord, createActionRecord, parseAction } from "../../protocol/audit/trail/record.ts";
import type { RecordWithOrigin } from "../../protocol/audit/trail/record-reader.ts";
import { parseVerifier } from "../../protocol/audit/trail/signed-checkpoint.ts";
import { createUnconfirmedBlocks } from "../../protocol/audit/unconfirmed-blocks.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { tryReadFile } from "../client/read-file.ts";
import { loadAnchorFile, loadGenesisFile, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import type { Output } from "../output/output.ts";
import { yellow } from "../output/terminal-formatting.ts";
import type { TrailsResult } from "./json-output-schemas.ts";
import { listDirectory, openTrailFolder } from "./trail-folders.ts";

export interface AuditChains {
  /** The chains whose genesis document is known. */
  readonly anchors: readonly TrustAnchor[];
  /** Processes a record from `readTrails`. */
  ingest(read: RecordWithOrigin): void;
  /** Call this after the last record, and before the methods below. Warns of unconfirmed blocks and returns them. */
  end(): TrailsResult["unconfirmed"];
  /** Undefined when there is no genesis document of the chain. */
  anchoringOf(folder: string): AnchorResult | undefined;
  /** Returns current members' trails that are anchored on chain but found in no folder. */
  missing(): TrailsResult["missing"];
}

/** Called with blocks as they are proven, in order. */
type OnFinal = (blocks: readonly FinalBlock[], anchor: TrustAnchor) => void;

/**
 * `genesis` names a trusted genesis document. Without it the document beside a trail on a validator's volume is used: the
 * trail names its hash. Returns undefined, after an error message, when a named file is unusable.
 */
export function createAuditChains(
  options: TrustOptions,
  folders: readonly string[],
  output: Output,
  onFinal: OnFinal = () => {},
): AuditChains | undefined {
  const trusted = options.genesis === undefined ? undefined : loadGenesisFile(options.genesis);
  if (trusted?.kind === "failed") return void output.error(trusted.reason);
  const current = options.anchor === undefined ? undefined : loadAnchorFile(options.anchor);
  if (current?.kind === "failed") return void output.error(current.reason);
  const trails = folders.map((folder) => ({ folder, ...identifyTrail(folder), anchorCheck: anchorCheckFor(folder) }));
  const chains = new Map<string, Chain>();
  for (const { folder, chainId } of trails) {
    if (chains.has(chainId)) continue;
    // An attacker who changed the trail may also have changed the document next to it.
    const genesis = trusted?.genesis ?? readVolumeGenesis(folder);
    if (genesis?.chainId !== chainId) continue;
    const own = trails.filter((trail) => trail.chainId === chainId);
    const confirmation = createConfirmation(genesis.anchor, current?.genesis.anchor, options);
    chains.set(chainId, createChain(genesis.anchor, own, confirmation, onFinal));
  }
  for (const { folder, chainId } of trails)
    for (const record of readVolumeHandovers(folder)) chains.get(chainId)?.reader.addRecord(record);
  /** Trails that their validators deleted for space, which a later trail of the same volume records. */
  const removed = new Set<string>();

  return {
    anchors: [...chains.values()].map(({ anchor }) => anchor),
    ingest({ origin, record }) {
      chains.get(chainOf(origin))?.reader.addRecord(record);
      const act = record.kind === "action" && record.party === "" ? parseAction(record) : undefined;
      if (act?.act === "trail-removed") removed.add(`${origin} ${Number(act["trail"])}`);
    },
    end() {
      for (const { reader } of chains.values()) reader.end();
      return [...chains.values()].flatMap(({ confirmation }) => confirmation.report(output));
    },
    anchoringOf(folder) {
      const trail = trails.find((each) => each.folder === folder);
      return trail && chains.has(trail.chainId) ? finishAnchoring(trail, trails) : undefined;
    },
    missing: () =>
      [...chains].flatMap(([chainId, { missingHeads, last }]) => {
        const members = new Set(last()?.set.members.map(({ peerKey }) => peerKey));
        return [...missingHeads.values()]
          .filter(({ peerKey }) => members.has(peerKey))
          .map(({ seat, trail, size, height }) => {
            return { origin: `validator-swarm/${chainId}/${seat}`, trail, size, height };
          })
          .filter(({ origin, trail }) => !removed.has(`${origin} ${trail}`));
      }),
  };
}

interface Trail extends ReturnType<typeof identifyTrail> {
  readonly folder: string;
  readonly anchorCheck: AnchorCheck;
}

/** An archive is always older than the volume. It is not truncated while a longer copy continues it. */
function finishAnchoring(trail: Trail, all: readonly Trail[]): AnchorResult {
  const own = trail.anchorCheck.finish();
  if (own.damage?.kind === "changed") return own;
  for (const { chainId, name, folder, anchorCheck } of all) {
    if (chainId !== trail.chainId || name !== trail.name) continue;
    if (!isArchivedPrefix(openTrailFolder(trail.folder), openTrailFolder(folder))) continue;
    const whole = anchorCheck.finish();
    if (!whole.damage) return { ...whole, isPrefix: true };
  }
  return own;
}

interface Chain {
  readonly anchor: TrustAnchor;
  readonly reader: ChainReader;
  readonly confirmation: ReturnType<typeof createConfirmation>;
  /** Newest heads of trails that are in no folder, by the trails' names. */
  readonly missingHeads: ReadonlyMap<string, AnchoredHead>;
  readonly last: () => FinalBlock | undefined;
}

/** Compares each trail with its heads as soon as their blocks are proven. */
function createChain(
  anchor: TrustAnchor,
  trails: readonly Trail[],
  confirmation: Chain["confirmation"],
  onFinal: OnFinal,
): Chain {
  const missingHeads = new Map<string, AnchoredHead>();
  let last: FinalBlock | undefined;
  const reader = createChainReader(anchor, (blocks) => {
    const newest = blocks.at(-1);
    if (newest && newest.header.time >= (last?.header.time ?? 0)) last = newest;
    for (const head of collectAnchoredHeads(blocks)) {
      const name = nameOfHead(head);
      const here = trails.filter((trail) => trail.name === name);
      for (const { anchorCheck } of here) anchorCheck.addHead(head);
      if (here.length === 0) missingHeads.set(name, head);
    }
    confirmation.add(blocks);
    onFinal(blocks, anchor);
  });
  return { anchor, reader, confirmation, missingHeads, last: () => last };
}

const anchorCheckFor = (folder: string) => createAnchorCheck(() => openTrailFolder(folder));

/** Identifies a trail within its chain: the seat, the validator's key, and the number on its volume. */
const nameOfHead = ({ seat, peerKey, trail }: Pick<AnchoredHead, "seat" | "peerKey" | "trail">) =>
  `${seat} ${peerKey} ${trail}`;

function identifyTrail(folder: string): { readonly chainId: string; readonly name: string } {
  const verifier = parseVerifier(Buffer.from(openTrailFolder(folder).read("verifier") ?? []).toString());
  const [, chainId = "", seat = ""] = verifier?.origin.split("/") ?? [];
  const peerKey = Buffer.from(verifier?.publicKey ?? []).toString("hex");
  // A folder without a number is a copy: it counts as the volume's first trail.
  return { chainId, name: nameOfHead({ seat, peerKey, trail: Number(basename(folder)) || 1 }) };
}

/** The origin is `validator-swarm/<chain id>/<seat>`. */
const chainOf = (origin: string) => origin.split("/")[1] ?? "";

function readVolumeGenesis(folder: string): TrustedChain | undefined {
  const trusted = loadGenesisFile(join(folder, "../../genesis.json"));
  return trusted.kind === "trusted" ? trusted.genesis : undefined;
}

/**
 * The handovers on a validator's volume, as trail records. They outlive the trail's oldest records, and are then the
 * only link from genesis to the current validator set.
 */
function* readVolumeHandovers(folder: string): Generator<AuditRecord> {
  const directory = join(folder, "../../handovers");
  const names = listDirectory(directory).map(({ name }) => name);
  for (const name of names.filter((each) => /^\d{16}\.handover$/.test(each)).sort()) {
    // A checksum of four bytes comes first. Handovers prove themselves.
    const proof = tryReadFile(join(directory, name))?.subarray(4).toString("hex") ?? "";
    yield createActionRecord(0, "", { act: "handover", epoch: Number.parseInt(name, 10), proof });
  }
}

/**
 * Checks the blocks that audit trails prove from genesis on against the validator set that is trusted today. `named` is
 * the anchor of `--anchor`. Without one, genesis confirms every block until it expires, and then none.
 */
function createConfirmation(genesis: TrustAnchor, named: TrustAnchor | undefined, options: TrustOptions) {
  const expired = checkExpiry(named ?? genesis, { trustingPeriod: options.trustingPeriod, now: Date.now() });
  const unconfirmed = createUnconfirmedBlocks(expired ? undefined : named?.config);
  return {
    add(blocks: readonly CertifiedBlock[]): void {
      if (named || expired) for (const block of blocks) unconfirmed.add(block);
    },
    /** Warns of blocks that retired keys could have forged, and returns their heights. */
    report(output: Output) {
      const heights = unconfirmed.heights();
      if (!heights) return [];
      const why = expired
        ? `${expired.reason}. ${remedies["anchor-expired"]}`
        : "no unbroken chain of blocks in these trails links them to the anchor's validator set.";
      output.error(
        `${yellow("UNCONFIRMED")}  retired keys could have forged blocks between ${heights.from} and ${heights.to}: ${why}`,
      );
      return [{ chainId: genesis.config.chainId, ...heights }];
    },
  };
}
