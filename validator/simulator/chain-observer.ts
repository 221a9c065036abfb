/** Follows the chain as correct members execute it: for clients that read its state, and to record its governance. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { Block } from "../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../protocol/ledger/block-execution.ts";
import { readEntryOutcome } from "../../protocol/ledger/payments/bundle-execution.ts";
import { type ChainState, initialChainState } from "../../protocol/ledger/state/chain-state.ts";
import { isProposal, parseTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { consumesMessageId, isRetry, receiptTable } from "../../protocol/ledger/state/receipt-codes.ts";
import type { ExecutedBlock } from "../../protocol/ledger/types.ts";
import type { Chain } from "../driver/chain/open-ledger.ts";
import type { DriverContext } from "../driver/options.ts";
import type { Holding } from "./books/books.ts";
import { holdingsOn } from "./books/views.ts";
import { nodeOfSeat } from "./parties.ts";
import type { Recorder } from "./run-history-recorder.ts";

/** The newest block that a correct member has executed. Workloads read it, and checkers do not. */
export interface ChainTip {
  readonly state: ChainState;
  readonly height: number;
  /** ms since the Unix epoch. */
  readonly time: number;
  /** Kept only on a linked chain. */
  readonly holdings: readonly Holding[];
}

export function createChainObserver({ genesis, chainId }: Chain, recorder: Recorder) {
  const tip = { state: initialChainState(genesis, chainId), height: 0, time: genesis.time, holdings: [] };
  const watched = new WeakSet<SettlementLedger>();

  function advance({ state, accounts, executed: { height } }: SettlementLedger, time: number): void {
    if (state.netting !== tip.state.netting || state.institutions !== tip.state.institutions)
      recorder.record({ kind: "netting-orders", height, members: standingOrders(state) });
    const banks = state.institutions === tip.state.institutions ? [] : ownPolicies(state);
    if (banks.length > 0) recorder.record({ kind: "own-policies", height, banks });
    Object.assign(tip, { state, height, time, holdings: state.links ? holdingsOn(state, accounts, time) : [] });
  }

  function watch(ledger: SettlementLedger, isCorrect: boolean): SettlementLedger {
    if (watched.has(ledger)) return ledger;
    watched.add(ledger);
    // A restored chain begins with a state that no block has made.
    if (isCorrect && tip.height === 0 && ledger.executed.height === genesis.restored?.height) advance(ledger, tip.time);
    const { begin, end } = ledger;
    let block: Block;
    ledger.begin = (next) => {
      block = next;
      begin(next);
    };
    ledger.end = () => {
      const result = end();
      const { epoch, members } = ledger.epochConfig;
      // A faulty member may be the first to vote in an epoch.
      if (block.header.closing)
        recorder.seat(
          epoch,
          members.map(({ id }) => nodeOfSeat(id)),
        );
      if (!isCorrect || result.height <= tip.height) return result;
      recordGovernance(recorder, block, result);
      recordUnjudged(recorder, result);
      if (result.sweeps?.length) recorder.record({ kind: "swept", height: result.height, sweeps: result.sweeps });
      for (const { kind: about, institution, account, amount } of result.notifications)
        recorder.record({ kind: "notified", height: result.height, about, institution, account, amount });
      advance(ledger, block.header.time);
      return result;
    };
    return ledger;
  }

  return {
    tip: tip as ChainTip,
    wrap: (context: DriverContext, isCorrect: boolean): DriverContext => ({
      ...context,
      ledger: () => watch(context.ledger(), isCorrect),
    }),
  };
}

function recordGovernance(recorder: Recorder, { body }: Block, { height, governance }: ExecutedBlock): void {
  for (const [i, { reason, signers }] of governance.entries()) {
    const parsed = parseTransaction(body.governance[i]!.bytes);
    if (parsed.kind === "refused" || !signers) continue;
    const { authority, action } = parsed.value;
    const proposal = isProposal(parsed.value) && { id: parsed.value.id, nonce: parsed.value.nonce };
    recorder.record({ kind: "governed", height, authority, action, signers, refusal: reason, ...proposal });
  }
}

function recordUnjudged(recorder: Recorder, { height, messages }: ExecutedBlock): void {
  for (const { messageHash, codes, entries } of messages)
    for (const [i, code] of (entries ? codes : codes.subarray(0, 1)).entries()) {
      if (consumesMessageId(code)) continue;
      const hash = entries ? readEntryOutcome(entries, codes, i).messageHash : messageHash;
      const message = toHex(hash);
      if (isRetry(code)) recorder.record({ kind: "deferred", message, code });
      else recorder.record({ kind: "void", message, height, reason: receiptTable[code]!.name });
    }
}

const standingOrders = ({ netting = [] }: ChainState) =>
  netting
    .flatMap(({ members }) => members)
    .map(({ bic, writer, notice }) => ({ bic, hasWriter: writer !== undefined, hasNotice: notice !== undefined }));

/** The workloads let only the thief name a system so. */
const ownPolicies = ({ institutions }: ChainState) =>
  institutions
    .map(({ bic, access, announced = [] }) => ({
      bic,
      hasAccess: access?.principals?.some(({ name }) => name === "thief") ?? false,
      hasAnnounced: announced.some(({ by }) => by === "bank"),
    }))
    .filter(({ hasAccess, hasAnnounced }) => hasAccess || hasAnnounced);
