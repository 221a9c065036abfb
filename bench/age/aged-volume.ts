/** Makes the volume of an old chain in minutes: synthetic remembered ids with a valid history, under a restored state. */
import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { concat, createWriter, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { unmixedRoot } from "../../protocol/codec/merkle.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { restoredState } from "../../protocol/ledger/restore/disaster-recovery.ts";
import { decodeSnapshot, encodeSnapshot } from "../../protocol/ledger/snapshot-codec.ts";
import type { GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import { dayMs, duplicateWindowDays } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { syntheticBlocks } from "../../protocol/ledger/testing/synthetic-blocks.ts";
import { createHistory, eraBlocks, type History } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { ledgerFromGenesis, openFork } from "../../validator/driver/chain/open-ledger.ts";
import { saveEra } from "../../validator/driver/execution/receipt-history-store.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { openStore } from "../../validator/storage/store.ts";
import type { Store } from "../../validator/storage/types.ts";
import { bicOf } from "../ledger/manifest.ts";
import type { SwarmTarget } from "../load/generator-ipc-messages.ts";

export interface Ballast {
  readonly eras: number;
  readonly paymentsPerBlock: number;
  /** The declared capacity. */
  readonly paymentsPerDay: number;
}

export interface AgeContext {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

export const idsOf = ({ eras, paymentsPerBlock }: Omit<Ballast, "paymentsPerDay">): number =>
  eras * eraBlocks * (3 * paymentsPerBlock + 2);

const blocksAtOnce = 256;
const euro = 978;

async function addBallast(store: Store, { eras, paymentsPerBlock }: Ballast, context: AgeContext): Promise<History> {
  const height = eras * eraBlocks;
  const staged = store.stageIds();
  const history = createWriter(8 + 32 * eras);
  history.u64(height);
  await staged.begin({ above: 0, height, forgotten: 0, window: duplicateWindowDays.default * dayMs });
  for (let era = 0; era < eras; era++) {
    context.signal.throwIfAborted();
    if (era % 25 === 24) context.progress(`  era ${era + 1} of ${eras}`);
    const leaves: Uint8Array[] = [];
    for (let above = era * eraBlocks; above < (era + 1) * eraBlocks; above += blocksAtOnce) {
      const made = syntheticBlocks(above, blocksAtOnce, paymentsPerBlock);
      // Certified only at the end, so that files are merged before they are synced.
      await staged.add(made.ids, above + blocksAtOnce === height ? height : 0);
      leaves.push(made.leaves);
    }
    history.bytes(unmixedRoot(concat(...leaves)));
    await saveEra(store, era, concat(...leaves));
  }
  await staged.adopt();
  await staged.end();
  return createHistory(history.finish());
}

/** Returns a hundred banks with one account each, for the genesis document and for the load generator. */
function createBanks() {
  const seeds = Array.from({ length: 100 }, () => randomBytes(32));
  const delegateSeed = randomBytes(32);
  const keyOf = (seed: Uint8Array) => toHex(ed25519Signer(seed).publicKey);
  const delegate = { key: keyOf(delegateSeed), limits: [{ currency: "EUR", perPaymentLimit: 100_000 }] };
  const document = {
    institutions: seeds.map((seed, i) => ({ bic: bicOf(i), key: keyOf(seed), delegate })),
    accounts: seeds.map((_, i) => ({ institution: bicOf(i), currency: "EUR", openingBalance: 1e12 })),
  };
  const senders: Pick<SwarmTarget, "institutions" | "delegate" | "accounts"> = {
    institutions: seeds.map((seed, index) => ({ index, seed: toHex(seed) })),
    delegate: toHex(delegateSeed),
    accounts: seeds.map((_, index) => ({ index, institution: index, code: euro })),
  };
  return { document, senders };
}

/** Writes a volume without an identity, from which each of these members can start the returned chain. */
export async function writeAgedVolume(
  directory: string,
  seats: Pick<GenesisDocument, "members" | "learners">,
  ballast: Ballast,
  context: AgeContext,
) {
  mkdirSync(directory, { recursive: true });
  const opened = await openStore(createNodeDisk(directory), directory, { paymentsPerDay: ballast.paymentsPerDay });
  if (opened.kind === "fault") throw new Error(`${opened.fault.path}: ${opened.fault.message}`);
  const { store } = opened;
  try {
    const { ids } = store;
    const history = await addBallast(store, ballast, context);
    const { document, senders } = createBanks();
    const time = Date.now();
    const old = testGenesis({ ...document, time });
    const content = {
      ...unwrap(decodeSnapshot(ledgerFromGenesis(old, ids).snapshot())),
      history,
      height: history.count,
    };
    const { height, root: stateRoot } = openFork({ ...old, ids }, content).executed;
    const restored = { chainId: old.chainId, height, stateRoot, settledHeight: height };
    const chain = testGenesis({
      ...seats,
      chainName: "age",
      time,
      restored,
      institutions: [],
      accounts: [],
      zones: [],
    });
    const first = restoredState(content, chain.genesis, chain.chainId);
    if (first.kind === "refused") throw new Error(first.reason);
    const { root } = openFork({ ...chain, ids }, first.content).executed;
    await store.saveCheckpoint({ height, root, proof: undefined, parts: encodeSnapshot(first.content) });
    return { chain, senders };
  } finally {
    await store.close();
  }
}
