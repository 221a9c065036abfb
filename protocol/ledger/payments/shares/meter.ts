/** Measures what each bank uses of its share during one block, and whether a message fits. */
import { wordsPerRecord } from "../../../codec/payment-message.ts";
import type { ChainState } from "../../state/chain-state.ts";
import type { BlockTime } from "../../state/executed-keys/duplicate-window.ts";
import type { KeptIds } from "../../state/executed-keys/kept-ids.ts";
import { resolutionKeyKind } from "../../state/executed-keys/kinds.ts";
import type { ExecutedKeys } from "../../state/executed-keys/store.ts";
import { openKeyColumn } from "../../state/executed-keys/store.ts";
import { maxSlots } from "../../state/pending/slot-tree.ts";
import type { Lane } from "../../state/pending/table.ts";
import { receiptCode } from "../../state/receipt-codes.ts";
import { type Amounts, type Resource, type Share, sharesOf, spareSlots } from "../../state/shares/allocation.ts";
import { type Counts, forgottenCounts } from "../../state/shares/key-counts.ts";
import { type BlockContext, findDecided, hasNumber } from "../pending/execution.ts";
import { decodeAt, type ValidationInputs } from "../rules.ts";
import { hasOnlyDecisions, keysOfPayment, keysOfPending, type Records, worstDemand } from "./demand.ts";

const held = receiptCode("held");

export interface ShareUse {
  readonly share: Share;
  /** Keys include those that pending payments reserve. Slots exceed the share while the bank has spare ones. */
  readonly used: Amounts;
}

interface MeteredLedger {
  readonly state: ChainState;
  readonly keptIds: KeptIds;
  /** The newest block whose keys are forgotten. */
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
  /** Keys of pending payments that have ended in this block. Its end adds them. */
  private readonly settling: number[];

  /** `ended`: the block's list, which grows. */
  constructor(
    { state, keptIds, forgotten }: MeteredLedger,
    rules: ValidationInputs,
    ended: BlockContext["ended"] = [],
  ) {
    this.shares = sharesOf(state);
    const forAll = (counts: readonly number[]) => this.shares.map((_, bank) => counts[bank] ?? 0);
    const copy = ({ keys, decisions }: Counts) => ({ keys: forAll(keys), decisions: forAll(decisions) });
    this.rules = rules;
    this.now = copy(state.keyCounts.now);
    this.forgotten = copy(forgottenCounts(state.keyCounts, forgotten.height));
    this.keptIds = keptIds;
    this.ended = ended;
    this.settling = forAll([]);
  }

  /** Returns the store, such that each key added to it is charged to its institution. */
  charging(keys: ExecutedKeys): ExecutedKeys {
    const counts = this.now.keys;
    return {
      find: keys.find,
      forget: keys.forget,
      add(kind, institution, source, offset, height, position, detail) {
        // A resolution's key names no institution. `chargeEnded` counts it.
        if (kind !== resolutionKeyKind) counts[institution]! += 1;
        return keys.add(kind, institution, source, offset, height, position, detail);
      },
      column(column) {
        const opened = openKeyColumn(keys, column);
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
    this.now.keys[records.sender]! -= 1;
    this.now.decisions[records.sender]! += 1;
  }

  /** Returns what the bank's share may lack for the message; undefined if it is sure to fit. */
  findShortage(records: Records): Resource | undefined {
    const { sender, count } = records;
    this.chargeEnded();
    const { table } = this.rules;
    const pending = table.sentBy(sender, "holds") + table.sentBy(sender, "waiting");
    const freeKeys = this.shares[sender]!.keys - this.usedKeys(sender, pending);
    if (hasOnlyDecisions(records)) return freeKeys > 0 || this.isPaidFor(records) ? undefined : "keys";
    if (records.keptDate > 0 && this.keptIds.countOf(sender) >= this.shares[sender]!.keptIds) return "keptIds";
    // Far from its share, a bank's records need not be read.
    const hasSlots = this.hasSlots(sender, "holds", count) && this.hasSlots(sender, "waiting", count);
    if (hasSlots && freeKeys > keysOfPending * count) return undefined;
    const { keys, holds, waiting } = worstDemand(this.rules, records);
    if (keys > freeKeys) return "keys";
    if (!this.hasSlots(sender, "holds", holds)) return "holds";
    return this.hasSlots(sender, "waiting", waiting) ? undefined : "waiting";
  }

  /** Returns the use as of the newest state root, if this meter has charged nothing. */
  useOf(bank: number): ShareUse {
    const { holds, waiting } = this.rules.table.committedBy(bank);
    const keys = this.usedKeys(bank, holds + waiting);
    return { share: this.shares[bank]!, used: { keys, keptIds: this.keptIds.committedCountOf(bank), holds, waiting } };
  }

  /** Returns the counts since genesis. Call it after the block's last key is added. */
  finish(): Counts {
    this.chargeEnded();
    return this.now;
  }

  private usedKeys(bank: number, pending: number): number {
    const reserved = keysOfPending * pending + this.settling[bank]!;
    return this.now.keys[bank]! - this.forgotten.keys[bank]! + Math.max(0, this.unpaidDecisions(bank)) + reserved;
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
      this.now.keys[entry.sender]! += 1;
      if (resolution.code === 0) this.settling[entry.sender]! += keysOfPayment;
      else if (hasNumber(entry)) this.settling[entry.sender]! += 1;
      if (entry.reason !== held) continue;
      // The sender pays for the answer, also for a late one. Otherwise holds would use up their receiver's share.
      this.now.keys[entry.sender]! += 1;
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
