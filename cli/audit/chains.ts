/** Chains reconstructed from audit trails, and the trail heads that each chain certifies. */
import { basename, join } from "node:path";
import type { TrustedGenesis } from "../../operator/verification.ts";
import {
  type AnchoredHead,
  type ChainShown,
  createChainShown,
  type FinalBlock,
  headsIn,
} from "../../protocol/audit/chain.ts";
import { parseVerifier } from "../../protocol/audit/checkpoint.ts";
import type { ReadFrom } from "../../protocol/audit/reader.ts";
import { type AuditRecord, actOf, actRecord } from "../../protocol/audit/record.ts";
import { createVouching, type Vouched, type Vouching } from "../../protocol/audit/vouched.ts";
import type { TrustAnchor } from "../../protocol/ledger/proof.ts";
import { readOrNothing, trustFile } from "../cluster/trust.ts";
import type { Output } from "../output/output.ts";
import type { TrailsResult } from "./schemas.ts";
import { listed, openTrailFolder } from "./trails.ts";

export interface Chains {
  /** The chains whose genesis document is known. */
  readonly anchors: readonly TrustAnchor[];
  /** Heeds what `readTrails` yields. */
  heed(read: ReadFrom): void;
  /** Call this after the last record, and what follows only then. */
  end(): void;
  /** Undefined when there is no genesis document of the chain. */
  vouch(folder: string): Vouched | undefined;
  /** Returns the trails of present members that the chain knows, and that are in no folder. */
  missing(): TrailsResult["missing"];
}

/** Called with blocks as they are proven, in order. */
type OnFinal = (blocks: readonly FinalBlock[], anchor: TrustAnchor) => void;

/**
 * `file` names a trusted genesis document. Without it the document beside a trail on a validator's volume is used: the
 * trail names its hash. Returns undefined, after an error message, when `file` is no genesis document.
 */
export function createChains(
  file: string | undefined,
  folders: readonly string[],
  output: Output,
  onFinal: OnFinal = () => {},
): Chains | undefined {
  const trusted = file === undefined ? undefined : trustFile(file);
  if (trusted?.kind === "failed") {
    output.error(trusted.reason);
    return undefined;
  }
  const trails = folders.map((folder) => ({ folder, ...nameOf(folder), vouching: vouchingFor(folder) }));
  const chains = new Map<string, Chain>();
  for (const { folder, chainId } of trails) {
    if (chains.has(chainId)) continue;
    // Whoever changed the trail may have changed the document beside it.
    const genesis = trusted?.genesis ?? genesisBeside(folder);
    if (genesis?.chainId !== chainId) continue;
    const own = trails.filter((trail) => trail.chainId === chainId);
    chains.set(chainId, createChain(genesis.anchor, own, onFinal));
  }
  for (const { folder, chainId } of trails)
    for (const record of handoversBeside(folder)) chains.get(chainId)?.shown.heed(record);
  /** Trails that their validators deleted for space, which a later trail of the same volume records. */
  const removed = new Set<string>();

  return {
    anchors: [...chains.values()].map(({ anchor }) => anchor),
    heed({ origin, record }) {
      chains.get(chainOf(origin))?.shown.heed(record);
      const act = record.kind === "act" && record.party === "" ? actOf(record) : undefined;
      if (act?.act === "trail-removed") removed.add(`${origin} ${Number(act["trail"])}`);
    },
    end() {
      for (const { shown } of chains.values()) shown.end();
    },
    vouch(folder) {
      const trail = trails.find((each) => each.folder === folder);
      return trail && chains.has(trail.chainId) ? trail.vouching.vouched() : undefined;
    },
    missing: () =>
      [...chains].flatMap(([chainId, { elsewhere, last }]) => {
        const members = new Set(last()?.set.members.map(({ peerKey }) => peerKey));
        return [...elsewhere.values()]
          .filter(({ peerKey }) => members.has(peerKey))
          .map(({ seat, trail, size, height }) => {
            return { origin: `validator-swarm/${chainId}/${seat}`, trail, size, height };
          })
          .filter(({ origin, trail }) => !removed.has(`${origin} ${trail}`));
      }),
  };
}

interface Chain {
  readonly anchor: TrustAnchor;
  readonly shown: ChainShown;
  /** Newest heads of trails that are in no folder, by the trails' names. */
  readonly elsewhere: ReadonlyMap<string, AnchoredHead>;
  readonly last: () => FinalBlock | undefined;
}

/** Compares each trail with its heads as soon as their blocks are proven. */
function createChain(
  anchor: TrustAnchor,
  trails: readonly { readonly name: string; readonly vouching: Vouching }[],
  onFinal: OnFinal,
): Chain {
  const elsewhere = new Map<string, AnchoredHead>();
  let last: FinalBlock | undefined;
  const shown = createChainShown(anchor, (blocks) => {
    const newest = blocks.at(-1);
    if (newest && newest.header.time >= (last?.header.time ?? 0)) last = newest;
    for (const head of headsIn(blocks)) {
      const name = nameOfHead(head);
      const here = trails.filter((trail) => trail.name === name);
      for (const { vouching } of here) vouching.heed(head);
      if (here.length === 0) elsewhere.set(name, head);
    }
    onFinal(blocks, anchor);
  });
  return { anchor, shown, elsewhere, last: () => last };
}

const vouchingFor = (folder: string) => createVouching(() => openTrailFolder(folder));

/** What tells a trail from all others of its chain: the seat, the validator's key, and the number on its volume. */
const nameOfHead = ({ seat, peerKey, trail }: Pick<AnchoredHead, "seat" | "peerKey" | "trail">) =>
  `${seat} ${peerKey} ${trail}`;

function nameOf(folder: string): { readonly chainId: string; readonly name: string } {
  const verifier = parseVerifier(Buffer.from(openTrailFolder(folder).read("verifier") ?? []).toString());
  const [, chainId = "", seat = ""] = verifier?.origin.split("/") ?? [];
  const peerKey = Buffer.from(verifier?.publicKey ?? []).toString("hex");
  // A folder without a number is a copy: it counts as the volume's first trail.
  return { chainId, name: nameOfHead({ seat, peerKey, trail: Number(basename(folder)) || 1 }) };
}

/** The origin is `validator-swarm/<chain id>/<seat>`. */
const chainOf = (origin: string) => origin.split("/")[1] ?? "";

function genesisBeside(folder: string): TrustedGenesis | undefined {
  const trusted = trustFile(join(folder, "../../genesis.json"));
  return trusted.kind === "trusted" ? trusted.genesis : undefined;
}

/**
 * The handovers on a validator's volume, as its trail records them. They outlive the trail's oldest records, without
 * which nobody else gets from genesis to the present validator set.
 */
function* handoversBeside(folder: string): Generator<AuditRecord> {
  const directory = join(folder, "../../handovers");
  const names = listed(directory).map(({ name }) => name);
  for (const name of names.filter((each) => /^\d{16}\.handover$/.test(each)).sort()) {
    // A checksum of four bytes comes first. Handovers prove themselves.
    const proof = readOrNothing(join(directory, name))?.subarray(4).toString("hex") ?? "";
    yield actRecord(0, "", { act: "handover", epoch: Number.parseInt(name, 10), proof });
  }
}
