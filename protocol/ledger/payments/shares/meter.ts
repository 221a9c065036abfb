/** Measures what each bank uses of its share during one block, and whether a message fits. */
import { wordsPerRecord } from "../../../codec/payment-message.ts";
import type { ChainState } from "../../state/chain-state.ts";
import { maxSlots } from "../../state/pending/slot-tree.ts";
import type { Lane } from "../../state/pending/table.ts";
import { receiptCode } from "../../state/receipt-codes.ts";
import type { BlockTime } from "../../state/remembered-ids/duplicate-window.ts";
import type { KeptIds } from "../../state/remembered-ids/kept-ids.ts";
import { resolutionIdKind } from "../../state/remembered-ids/kinds.ts";
import { openIdColumn } from "../../state/remembered-ids/lookup.ts";
import type { RememberedIds } from "../../state/remembered-ids/store.ts";
import type { Resource } from "../../state/share-limits.ts";
import { type Amounts, type Share, sharesOf, spareSlots } from "../../state/shares/allocation.ts";
import { type Counts, forgottenCounts } from "../../state/shares/id-counts.ts";
import { type BlockContext, findDecided, hasNumber } from "../pending/execution.ts";
import { decodeAt, type ValidationInputs } from "../rules.ts";
import { hasOnlyDecisions, idsOfPayment, idsOfPending, type Records, worstDemand } from "./demand.ts";

const held = receiptCode("held");
const awaitsFunder = receiptCode("awaits-funder");

export interface ShareUse {
  readonly share: Share;
  /** Ids include those that pending payments reserve. Slots exceed the share while the bank has spare ones. */
  readonly used: Amounts;
}

interface MeteredLedger {
  readonly state: ChainState;
  readonly keptIds: KeptIds;
  /** The newest block whose ids are forgotten. */
  readonly forgotten: BlockTime;
}

/** Every method takes the index of an institution that exists. */
export class ShareMeter {
  readonly shares: readonly Share[];
  private readonly rules: ValidationInputs;
  private readonly keptIds: KeptIds;
  private readonly now: Counts;
  private readonly forgotten: Counts;
  private readonly ended: BlockContext["ended"];
  /** Number of ended payments that are accounted for. */
  private charged = 0;
  /** Ids of pending payments that have ended in this block. Its end adds them. */
  private readonly settling: number[];

  /** `ended`: the block's list, which grows. */
  constructor(
    { state, keptIds, forgotten }: MeteredLedger,
    rules: ValidationInputs,
    ended: BlockContext["ended"] = [],
  ) {
    this.shares = sharesOf(state);
    const forAll = (counts: readonly number[]) => this.shares.map((_, bank) => counts[bank] ?? 0);
    const copy = ({ ids, decisions }: Counts) => ({ ids: forAll(ids), decisions: forAll(decisions) });
    this.rules = rules;
    this.now = copy(state.idCounts.now);
    this.forgotten = copy(forgottenCounts(state.idCounts, forgotten.height));
    this.keptIds = keptIds;
    this.ended = ended;
    this.settling = forAll([]);
  }

  /** Returns the store, such that each id added to it is charged to its institution. */
  charging(ids: RememberedIds): RememberedIds {
    const counts = this.now.ids;
    return {
      find: ids.find,
      forget: ids.forget,
      add(kind, institution, source, offset, height, position, detail) {
        // A resolution's id names no institution. `chargeEnded` counts it.
        if (kind !== resolutionIdKind) counts[institution]! += 1;
        return ids.add(kind, institution, source, offset, height, position, detail);
      },
      column(column) {
        const opened = openIdColumn(ids, column);
        return {
          find: (i) => opened.find(i),
          insert(i, height, position, detail) {
            counts[column.institutions[i]!]! += 1;
            opened.insert(i, height, position, detail);
          },
        };
      },
    };
  }

  /** Call it after an executed message's id is added: that of decisions belongs to the other count. */
  executed(records: Records): void {
    if (!hasOnlyDecisions(records)) return;
    this.now.ids[records.sender]! -= 1;
    this.now.decisions[records.sender]! += 1;
  }

  /** Returns what the bank's share may lack for the message; undefined if it is sure to fit. */
  findShortage(records: Records): Resource | undefined {
    const { sender, count } = records;
    this.chargeEnded();
    const { table } = this.rules;
    const pending = table.sentBy(sender, "holds") + table.sentBy(sender, "waiting");
    const freeIds = this.shares[sender]!.ids - this.usedIds(sender, pending);
    if (hasOnlyDecisions(records)) return freeIds > 0 || this.isPaidFor(records) ? undefined : "ids";
    if (records.keptDate > 0 && this.keptIds.countOf(sender) >= this.shares[sender]!.keptIds) return "keptIds";
    // Far from its share, a bank's records need not be read.
    const hasSlots = this.hasSlots(sender, "holds", count) && this.hasSlots(sender, "waiting", count);
    if (hasSlots && freeIds > idsOfPending * count) return undefined;
    const { ids, holds, waiting } = worstDemand(this.rules, records);
    if (ids > freeIds) return "ids";
    if (!this.hasSlots(sender, "holds", holds)) return "holds";
    return this.hasSlots(sender, "waiting", waiting) ? undefined : "waiting";
  }

  /** Returns the use as of the newest state root, if this meter has charged nothing. */
  useOf(bank: number): ShareUse {
    const { holds, waiting } = this.rules.table.committedBy(bank);
    const ids = this.usedIds(bank, holds + waiting);
    return { share: this.shares[bank]!, used: { ids, keptIds: this.keptIds.committedCountOf(bank), holds, waiting } };
  }

  /** Returns the counts since genesis. Call it after the block's last id is added. */
  finish(): Counts {
    this.chargeEnded();
    return this.now;
  }

  private usedIds(bank: number, pending: number): number {
    const reserved = idsOfPending * pending + this.settling[bank]!;
    return this.now.ids[bank]! - this.forgotten.ids[bank]! + Math.max(0, this.unpaidDecisions(bank)) + reserved;
  }

  private unpaidDecisions(bank: number): number {
    return this.now.decisions[bank]! - this.forgotten.decisions[bank]!;
  }

  /** Returns whether a hold that has ended, or a payment that these decisions end or release, pays for their id. */
  private isPaidFor({ sender, words, at, count, atomic, delegated }: Records): boolean {
    if (this.unpaidDecisions(sender) < 0) return true;
    if (atomic) return false;
    for (let i = 0; i < count; i++) {
      const decision = decodeAt(words, at + i * wordsPerRecord);
      if (typeof findDecided(this.rules, sender, decision, delegated) !== "number") return true;
    }
    return false;
  }

  private chargeEnded(): void {
    while (this.charged < this.ended.length) {
      const { entry, resolution } = this.ended[this.charged++]!;
      this.now.ids[entry.sender]! += 1;
      if (resolution.code === 0) this.settling[entry.sender]! += idsOfPayment;
      else if (hasNumber(entry)) this.settling[entry.sender]! += 1;
      if (entry.reason !== held && entry.reason !== awaitsFunder) continue;
      // The sender pays for the answer, also for a late one. Otherwise holds would use up their receiver's share.
      this.now.ids[entry.sender]! += 1;
      this.now.decisions[entry.receiver]! -= 1;
    }
  }

  private hasSlots(bank: number, lane: Lane, wanted: number): boolean {
    const { table } = this.rules;
    const share = this.shares[bank]!;
    // Payments stay when their bank's share shrinks, so the shares alone do not bound the table. A message may
    // want so many slots in both lanes.
    if (table.size + 2 * wanted > maxSlots) return wanted === 0;
    const own = Math.max(0, share[lane] - table.sentBy(bank, lane));
    if (wanted <= own) return true;
    if (!share.borrows[lane]) return false;
    const borrowed = this.shares.reduce((sum, each, i) => sum + Math.max(0, table.sentBy(i, lane) - each[lane]), 0);
    return wanted <= own + spareSlots - borrowed;
  }
}
