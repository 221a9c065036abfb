/**
 * Seals the first block of each minute and of each epoch (docs/decisions/cryptography.md).
 *
 * In: executed blocks, peers' signatures. Out: sealed proofs. Neither a vote nor execution waits for it.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { type Header, height as toHeight } from "../../../protocol/consensus/types.ts";
import { sealIntervalMs } from "../../../protocol/ledger/next-block.ts";
import { decodeDirectory, type ProvenDirectory } from "../../../protocol/ledger/proofs/proven-directory.ts";
import { defaultTrustingPeriod } from "../../../protocol/ledger/proofs/trusting-period.ts";
import { provenSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { canSeal, type Seal } from "../../../protocol/seals/seal.ts";
import type { SealedRoot } from "../../../protocol/seals/sealed-proof.ts";
import { readEraLeaves } from "../execution/receipt-history-store.ts";
import type { SealServices } from "../service-interfaces.ts";
import { openSealLinks, type SealLinks, type SealOptions } from "./seal-links.ts";
import { type SealRound, startSealRound } from "./seal-round.ts";

export type Sealer = Awaited<ReturnType<typeof createSealer>>;

/** A header with the parts of its root that proofs need, which the ledger soon forgets. */
interface Target extends Omit<SealedRoot, "seals"> {
  readonly seal: Seal;
  readonly directory: ProvenDirectory & { readonly bytes: Uint8Array };
}

const maxRounds = 32;
/** Block time after which a gap is taken for permanent, and the operator no longer waits for it, ms. */
const gapWaitMs = 3_600_000;
const nothing = new Uint8Array(0);

const slotOf = ({ epoch, time }: Header) => `${epoch} ${Math.floor(time / sealIntervalMs)}`;

/** Returns undefined unless own execution gave the header's root, and that root has the set of the header's epoch. */
function targetOf({ ledger }: SealOptions, header: Header, known: Target["directory"] | undefined): Target | undefined {
  const state = ledger().stateProof(header.rootHeight, header.rootHeight);
  const proven = state && provenSet({ ...state, header });
  if (!state || proven?.kind !== "set") return undefined;
  const { directory: bytes, directoryPath } = ledger().directoryProof(header.rootHeight, known?.leaf ?? nothing)!;
  const directory = known && bytes.length === 0 ? known : { ...decodeDirectory(bytes)!, bytes };
  const { set, setPath, history, historyPath } = state;
  const seal = { header, set, setPath, validators: proven.set, shares: new Map() };
  return { seal, history, historyPath, directory, directoryPath };
}

export async function createSealer(options: SealOptions & { readonly settled: () => number }) {
  const links = await openSealLinks(options);
  let rounds: readonly SealRound[] = [];
  let latest: Target | undefined;
  let sealed: Target | undefined;
  let firstTime: number | undefined;
  let time = 0;

  function begin(target: Target): void {
    const { header } = target.seal;
    const isNewest = () => header.height >= (sealed?.seal.header.height ?? 0);
    const isLink = () =>
      links.lacks(target.seal.validators) || links.gaps().some(({ link }) => link.header.epoch === header.epoch);
    async function onSeal(seal: Seal): Promise<void> {
      if (isLink()) await links.add(seal);
      if (isNewest()) sealed = { ...target, seal };
      links.repair().catch(options.onFatal);
    }
    const isWanted = () => isNewest() || isLink();
    const all = [...rounds, startSealRound({ ...options, links, isWanted, onSeal }, target.seal)];
    // A set's first round stays open for late signers, and its last two for peers that lag.
    rounds = all
      .filter(({ sealers }, i) => sealers !== all[i - 1]?.sealers || sealers !== all[i + 2]?.sealers)
      .slice(-maxRounds);
    for (const round of all) if (!rounds.includes(round)) round.stop();
  }

  const services: SealServices = {
    ...createSealQueries(options, links, () => sealed),
    status: () => ({
      age: time - (sealed?.seal.header.time ?? firstTime ?? time),
      gaps: links.gaps().filter(({ link }) => link.header.time + defaultTrustingPeriod > time).length,
    }),
  };
  return {
    services,
    executed(header: Header): void {
      ({ time } = header);
      firstTime ??= time;
      if (options.hasStopped() || (latest && slotOf(latest.seal.header) === slotOf(header))) return;
      const target = targetOf(options, header, latest?.directory);
      if (!target) return;
      latest = target;
      begin(target);
    },
    awaitsSeal(): boolean {
      const { set } = options.ledger().state;
      const hasGap = links.gaps().some(({ before, since }) => since + gapWaitMs > time && canSeal(before));
      return hasGap || (links.lacks(set) && canSeal(set));
    },
    serveShare: (block: Uint8Array) => rounds.find(({ hash }) => hash === toHex(block.subarray(0, 32)))?.share(),
    serveLinks: links.serve,
    stop(): void {
      for (const round of rounds) round.stop();
    },
  };
}

function createSealQueries(
  { store, ledger }: SealOptions,
  links: SealLinks,
  sealed: () => Target | undefined,
): Omit<SealServices, "status"> {
  function newest(from: number) {
    const target = sealed();
    return target && { ...target, seals: links.path(from, target.seal) };
  }
  return {
    newest,
    async cover(proof, from) {
      const root = newest(from);
      if (!root || root.history.count < proof.height) return undefined;
      const era = (await readEraLeaves(store, toHeight(proof.height))) ?? proof.history;
      const history = ledger().history.path(proof.height - 1, root.history.count, era);
      return history && { ...root, history };
    },
  };
}
