/** A chain with real certificates that serves block ranges, and can skip eras and months. Equal calls give equal bytes. */

import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { runToCompletion } from "../../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { messageHash, type PaymentMessage } from "../../codec/payment-message.ts";
import { blockWith } from "../../codec/testing/builders.ts";
import { unwrap } from "../../codec/testing/unwrap.ts";
import {
  type Block,
  type Body,
  type EpochConfig,
  type GovernanceTransaction,
  height,
  view,
  zeroDigest,
} from "../../consensus/types.ts";
import { type BlsSigner, blsSigner } from "../../crypto/bls.ts";
import { signatureChecks } from "../../crypto/set-signature-checks.ts";
import { certify } from "../../crypto/testing/members.ts";
import { createLedger, openLedger, type SettlementLedger } from "../block-execution.ts";
import { createOutcomeMatcher } from "../block-outcome.ts";
import { canonicalJson } from "../canonical-json.ts";
import { blockLeaf } from "../proofs/block-range.ts";
import { type BlockRange, hasReceipts, type RangeBlock, type RangeProof } from "../proofs/block-range-codec.ts";
import { encodeFinalBlocks, type FinalBlock } from "../proofs/final-blocks.ts";
import { genesisAnchor } from "../proofs/validator-set-handover.ts";
import { restoredState } from "../restore/disaster-recovery.ts";
import { decodeSnapshot, type SnapshotContent } from "../snapshot-codec.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { noChainReceipts } from "../trees/chain-receipts.ts";
import { eraEndOf } from "../trees/receipt-history-tree.ts";
import type { ExecutedBlock } from "../types.ts";
import { acceptingCrypto, batchOf, decisionOf, delegating, testGenesis } from "./chain.ts";

const signers = new Map<string, BlsSigner>();

/** Returns a member whose keys follow from its name. */
export function memberNamed(id: string, i: number) {
  const signer = blsSigner(sha256(utf8ToBytes(id)));
  const peerKey = sha256(signer.publicKey);
  const blsKey = toHex(signer.publicKey);
  signers.set(blsKey, signer);
  const proofOfPossession = toHex(signer.provePossession(peerKey));
  return { id, power: 1, region: `region-${i}`, zones: ["EU"], blsKey, peerKey: toHex(peerKey), proofOfPossession };
}

export const signerOf = (blsKey: string): BlsSigner => signers.get(blsKey)!;

export const membersNamed = (name: string) => [0, 1, 2, 3].map((i) => memberNamed(`${name}-${i}`, i));

function nextBlock(
  { epochConfig, executed }: SettlementLedger,
  time: number,
  body: Partial<Body> = {},
  closing = false,
) {
  const { chainId, epoch } = epochConfig;
  const at = executed.height + 1;
  const position = { view: view(at), height: height(at), parentView: view(at - 1) };
  const header = { chainId, epoch, ...position, time, closing, rootHeight: executed.height, root: executed.root };
  return blockWith(header, body);
}

/** Returns a finalization of the block by these seats, whose members come from `memberNamed`. */
export function finalizationOf(
  config: EpochConfig,
  { header, hash }: Block,
  seats: readonly number[] = [...config.members.keys()],
) {
  const ballot = { kind: "finalize", epoch: header.epoch, view: header.view, block: hash } as const;
  return certify(config, ballot, seats, (seat) => signerOf(config.members[seat]!.blsKey));
}

/** Returns the proof of a height under a final header that names the newest root. */
export function proveHeight(ledger: SettlementLedger, at: number, time: number): RangeProof {
  const block = nextBlock(ledger, time + 1);
  const { header } = block;
  return {
    ...ledger.stateProof(at, header.rootHeight)!,
    header,
    finalization: finalizationOf(ledger.epochConfig, block),
  };
}

/** Returns certified blocks at the range's heights. They cannot be executed, because the chain skips blocks. */
function finalBlocksOf(config: EpochConfig, { first, last }: BlockRange): Uint8Array {
  const { chainId, epoch } = config;
  const blocks: FinalBlock[] = [];
  for (let at = first; at <= last; at++) {
    const block = blockWith({ chainId, epoch, height: height(at), parent: blocks.at(-1)?.block.hash ?? zeroDigest });
    blocks.push({ block, finalization: at === last ? finalizationOf(config, block) : undefined });
  }
  return encodeFinalBlocks(blocks);
}

/** Returns the arguments of `createSignedChain` for a chain that continues from the ledger's present state. */
export function restorePoint(
  ledger: Pick<SettlementLedger, "snapshot" | "executed" | "state">,
  name = "restored",
  afterMs = 0,
  corrections?: ActionDocument[],
  shards?: string[],
) {
  const content = unwrap(decodeSnapshot(ledger.snapshot()));
  const { height, root: stateRoot } = ledger.executed;
  const restored = { chainId: ledger.state.chainId, height, stateRoot, settledHeight: height, corrections, shards };
  const chain = testGenesis({
    members: membersNamed(name),
    institutions: [],
    accounts: [],
    restored,
    time: content.time + afterMs,
  });
  const state = restoredState(content, chain.genesis, chain.chainId);
  if (state.kind === "refused") throw new Error(state.reason);
  return [chain, state.content] as const;
}

export type SignedChain = ReturnType<typeof createSignedChain>;

export function createSignedChain(
  { genesis, chainId } = testGenesis({ members: membersNamed("seat"), ...delegating() }),
  restored?: SnapshotContent,
  verifyCertificate = signatureChecks.verifyCertificate,
) {
  const crypto = { ...acceptingCrypto, verifyCertificate };
  const options = { genesis, chainId, ids: createMemoryIds(), crypto };
  let ledger = restored ? openLedger(options, restored) : createLedger(options);
  let { time } = genesis;
  const blocks: RangeBlock[] = [];
  let newest: ExecutedBlock;

  /** Executes one block, a second after the last. The messages must be of one zone. */
  function execute(
    messages: readonly PaymentMessage[],
    actions: readonly ActionDocument[] = [],
    requests: readonly GovernanceTransaction[] = [],
  ): number {
    time += 1_000;
    const batches = messages.length > 0 ? [batchOf(...messages)] : [];
    const governance = [...requests, ...actions.map((action, i) => decisionOf(chainId, time, action, i))];
    const references = batches.map(({ digest, payments, bytes }) => ({
      digest,
      payments,
      bytes: bytes.length,
      zone: "",
    }));
    ledger.begin(nextBlock(ledger, time, { batches: references, governance }, actions.length > 0));
    for (const batch of batches) runToCompletion(ledger.apply(batch, () => true));
    const done = ledger.end();
    newest = done;
    const outcomeOf = createOutcomeMatcher(done.messages);
    const executed = messages.flatMap((signed) => {
      const outcome = outcomeOf(messageHash(signed.bytes));
      return outcome ? [{ signed, codes: outcome.codes }] : [];
    });
    const transactions = governance.map(({ bytes }, i) => ({
      transaction: bytes,
      granted: done.governance[i]!.granted,
    }));
    const { resolutions, closings, sweeps, notifications } = done;
    const made = { resolutions, closings, sweeps, notifications };
    const block = { height: done.height, time, messages: executed, ...made, governance: transactions };
    if (hasReceipts(block)) blocks.push(block);
    return done.height;
  }

  return {
    genesis,
    chainId,
    anchor: genesisAnchor(genesis, chainId, signatureChecks),
    ledger: () => ledger,
    now: () => time,
    newest: () => newest,
    execute,
    /** Delays the next block. Unlike after `skip`, that closes the days which have ended. */
    wait(ms: number): void {
      time += ms;
    },
    /** Adds empty blocks, at least one, and lets days pass. */
    skip(count: number, days = 0): void {
      const content = unwrap(decodeSnapshot(ledger.snapshot()));
      const { history } = ledger;
      const empty = blockLeaf({ height: 0, time: 0, messages: [], governance: [], ...noChainReceipts });
      for (let i = 1; i < count; i++) history.append(empty);
      ledger = openLedger(options, { ...content, history, height: history.count });
      time += Math.round(days * 86_400_000);
      execute([]);
    },
    range: (first: number, last = Math.min(eraEndOf(first), ledger.executed.height)): BlockRange => ({
      first,
      last,
      genesis: utf8ToBytes(first === (restored?.height ?? 0) + 1 ? canonicalJson(genesis) : ""),
      blocks: blocks.filter((block) => first <= block.height && block.height <= last),
      firstPath: ledger.history.path(first - 1, ledger.executed.height)!.era,
      proof: proveHeight(ledger, last, time),
    }),
    finalBlocks: (range: BlockRange) => finalBlocksOf(ledger.epochConfig, range),
  };
}
