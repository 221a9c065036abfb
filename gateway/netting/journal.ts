/** A bank's journal in one group, on the writer's volume. Only settled chain state ends a payment. */

import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { fieldToHex, type NettingGroup, type SettledCycle, totalAfter } from "../../protocol/netting/group.ts";
import { headOf } from "../../protocol/netting/segment.ts";
import { type Segment, SegmentSchema } from "../../protocol/proto/netting/v1/agent_pb.js";
import { type EntryTerms, entryRoomOf, reportedBytes } from "../delivery/entry-size.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { refusalOf } from "./controls.ts";
import type { Statement } from "./database.ts";
import { type Backup, sealSegment, type WriterKey } from "./payloads.ts";
import { advanceFeed, LISTED, type PaymentRow, type StoredPayment, saveFile, type WriterTables } from "./tables.ts";

export interface JournalOwner extends EntryTerms {
  readonly bic: string;
  /** Names this run of the writer on the chain. It is never stored, so no copy of a volume has it. */
  readonly id: string;
  readonly tables: WriterTables;
  readonly now: () => number;
  /** Returns the first feed cursor of the newest block, or of this one if it is later. */
  readonly feedStart: (height: number) => bigint;
  /** Returns what is left of an account's day limit, minor units. */
  readonly readLeftToday: (account: number) => Promise<number>;
}

const EMPTY_HEAD = fieldToHex(0n);
/** A segment holds its content twice, and must fit `maxSegmentBytes` even if that is escaped and not compressible. */
const MAX_CONTENT_BYTES = 1 << 20;
const OPEN = "journal = ? AND state = 'open'";

export const journalName = ({ name, openedAt }: NettingGroup): string => `${name}/${openedAt}`;

type OpenPayment = Pick<PaymentRow, "id" | "creditor" | "amount">;

/** Returns the statements that store the reasons of the payments that can no longer settle. */
function* markRefused({ members }: NettingGroup, debtor: number, open: readonly OpenPayment[], leftToday: number) {
  const idsByReason = new Map<string, number[]>();
  let left = leftToday;
  for (const { id, creditor, amount } of open) {
    yield;
    const refusal = refusalOf(members[debtor]!, members[creditor], amount, left);
    if (!refusal) {
      left -= amount;
      continue;
    }
    const reason = JSON.stringify(refusal);
    if (!idsByReason.has(reason)) idsByReason.set(reason, []);
    idsByReason.get(reason)!.push(id);
  }
  const sql = `UPDATE payments SET refs = json_set(refs, '$.refused', json(?)) WHERE id IN ${LISTED}`;
  return Array.from(idsByReason, ([reason, ids]): Statement => [sql, reason, JSON.stringify(ids)]);
}

export class Journal {
  readonly owner: JournalOwner;
  readonly name: string;
  /** The bank's index in the group. */
  readonly member: number;
  /** The newest state that has been applied in full. */
  group: NettingGroup;
  /** The newest applied cycle, the bank's head and balance after it, and the generation of the open payments. */
  cycle = 0;
  head = EMPTY_HEAD;
  balance = 0;
  generation = -1;
  /** Segments that follow `head`, in order. `paid`: their sum, minor units. `creditors`: a bit for each member. */
  segments: { readonly head: string; readonly paid: number; readonly creditors: number }[] = [];
  /** Payments without an outcome. `since`: when the oldest was accepted. */
  open = { count: 0, amount: 0, since: null as number | null };
  /** The newest generation in which the details of an open payment could not be read. */
  private unreadableIn: number | undefined;

  constructor(owner: JournalOwner, group: NettingGroup) {
    this.owner = owner;
    this.group = group;
    this.name = journalName(group);
    this.member = group.members.findIndex(({ bic }) => bic === owner.bic);
  }

  /** The head after the last segment. */
  get tip(): string {
    return this.segments.at(-1)?.head ?? this.head;
  }

  /** True if a payment cannot be sent. Only a new generation ends it for every copy of the volume. */
  get needsRenewal(): boolean {
    return this.unreadableIn === this.generation;
  }

  async load(): Promise<void> {
    const { tables } = this.owner;
    const stored = await tables.one<{ cycle: number; head: string | null; generation: number }>(
      "SELECT cycle, head, generation FROM journals WHERE journal = ?",
      this.name,
    );
    const head =
      stored?.head ?? (await this.storedCycle(stored?.cycle ?? 0))?.positions[this.member]?.head ?? EMPTY_HEAD;
    const [segments, open] = await Promise.all([
      tables.all("SELECT head, paid, creditors FROM segments WHERE journal = ? ORDER BY id", this.name),
      tables.one(
        `SELECT count(*) AS count, total(amount) AS amount, min(time) AS since FROM payments WHERE ${OPEN}`,
        this.name,
      ),
    ]);
    Object.assign(this, stored, { head, segments, open });
  }

  readLeftToday(): Promise<number> {
    return this.owner.readLeftToday(this.group.members[this.member]!.account);
  }

  async storedCycle(cycle: number): Promise<SettledCycle | undefined> {
    const sql = "SELECT json FROM cycles WHERE journal = ? AND cycle = ?";
    const row = await this.owner.tables.one<{ json: string }>(sql, this.name, cycle);
    return row && JSON.parse(row.json);
  }

  /** Returns the oldest applied cycle whose content has not been fetched. */
  undelivered(): Promise<{ cycle: number; time: number } | undefined> {
    const due = "cycles INDEXED BY due_cycles WHERE journal = ? AND due IS NOT NULL";
    return this.owner.tables.one(`SELECT cycle, time FROM ${due} ORDER BY cycle LIMIT 1`, this.name);
  }

  /** Keeps a verified cycle, to be applied in its turn. */
  async storeCycle(settled: SettledCycle): Promise<void> {
    const sql = "INSERT OR IGNORE INTO cycles (journal, cycle, height, time, json) VALUES (?, ?, ?, ?, ?)";
    await this.owner.tables.all(sql, this.name, settled.cycle, settled.height, settled.time, JSON.stringify(settled));
  }

  /** Returns the segments from the settled head up to this one; undefined if the journal does not lead there. */
  upTo(head: string): Journal["segments"] | undefined {
    const count = this.segments.findIndex((each) => each.head === head) + 1;
    return count > 0 || head === this.head ? this.segments.slice(0, count) : undefined;
  }

  /**
   * Returns what to sign with a segment's head. Undefined if it has left the journal, or while the state that follows
   * an applied cycle is not.
   */
  totalAt(head: string): { readonly paidTotal: number | undefined } | undefined {
    const member = this.group.members[this.member]!;
    const covered = this.upTo(head);
    if (!covered || member.head !== this.head) return undefined;
    const paid = covered.reduce((sum, each) => sum + each.paid, 0);
    return { paidTotal: totalAfter(member, paid) };
  }

  async readSegment(head: string): Promise<Segment | undefined> {
    const sql = "SELECT bytes FROM segments WHERE journal = ? AND head = ?";
    const row = await this.owner.tables.one<{ bytes: Uint8Array }>(sql, this.name, head);
    return row && fromBinary(SegmentSchema, row.bytes);
  }

  /** Puts the oldest payments that are in no segment into a durable one, except those to absent members. False if none. */
  async cut(key: WriterKey, maxEntries: number, absent: readonly number[] = []): Promise<boolean> {
    const { tables } = this.owner;
    const { group, tip } = this;
    const { cycleLimit, generation } = group.members[this.member]!;
    // A bank without a writer would get the money, but never learn for whom.
    const unreachable = group.members.flatMap(({ writer }, member) => (writer ? [] : member));
    const stored = await tables.all<StoredPayment>(
      `SELECT * FROM payments WHERE id IN (SELECT id FROM (
         SELECT id, sum(amount) OVER earlier AS paid, sum(size) OVER earlier - size AS bytes FROM (
           SELECT id, amount, octet_length(details) AS size FROM payments
           WHERE ${OPEN} AND segment IS NULL AND creditor NOT IN ${LISTED} ORDER BY id LIMIT ?
         ) WINDOW earlier AS (ORDER BY id)
       ) WHERE paid <= ? AND bytes < ${MAX_CONTENT_BYTES}) ORDER BY id`,
      this.name,
      JSON.stringify([...absent, ...unreachable]),
      maxEntries,
      cycleLimit,
    );
    const opened = stored.map((row) => tables.decrypt(row));
    if (opened.includes(undefined)) this.unreadableIn = generation;
    const uncut = opened.filter((row) => row !== undefined);
    if (uncut.length === 0) return false;
    const files = await tables.files(uncut.map(({ file }) => file));
    const { segment, rows } = await sealSegment(group, key, tip, { files, rows: uncut });
    return tables.exclusive(async () => {
      if (this.tip !== tip || this.generation !== generation) return false;
      const sql = "UPDATE payments SET segment = ?, before = ? WHERE id = ?";
      await this.append(
        segment,
        rows,
        rows.map((row) => [sql, row.segment, row.before, row.id]),
      );
      return true;
    });
  }

  /**
   * Takes over an authenticated segment that this volume lacks. It replaces the segments that start at the same head,
   * whose payments wait for a new one: of two branches only one can settle. Returns false if it does not connect.
   */
  adopt(segment: Segment, { files, rows }: Backup, isSettled: boolean): Promise<boolean> {
    return this.owner.tables.exclusive(async () => {
      if (this.upTo(fieldToHex(headOf(segment)))) return true;
      const shared = this.upTo(toHex(segment.from));
      if (!shared) return false;
      if (!isSettled && (shared.length < this.segments.length || segment.generation !== this.generation)) return false;
      const forked = JSON.stringify(this.segments.slice(shared.length).map(({ head }) => head));
      const ids = JSON.stringify(rows.flatMap(({ uetr, reference }) => [uetr, reference]));
      const copies = `state = 'open' AND segment IS NULL AND (uetr IN ${LISTED} OR reference IN ${LISTED})`;
      await this.append(segment, rows, [
        [`DELETE FROM segments WHERE journal = ? AND head IN ${LISTED}`, this.name, forked],
        [`UPDATE payments SET segment = NULL WHERE ${OPEN} AND segment IN ${LISTED}`, this.name, forked],
        [`UPDATE payments SET state = 'void' WHERE ${copies}`, ids, ids],
        ...files.map(saveFile),
        ...rows.map(this.owner.tables.savePayment),
      ]);
      await this.load();
      return true;
    });
  }

  private async append(segment: Segment, rows: readonly PaymentRow[], changes: readonly Statement[]): Promise<void> {
    const head = fieldToHex(headOf(segment));
    const paid = rows.reduce((sum, { amount }) => sum + amount, 0);
    const creditors = rows.reduce((bits, { creditor }) => bits | (1 << creditor), 0);
    const sql = "INSERT INTO segments (journal, head, paid, creditors, bytes) VALUES (?, ?, ?, ?, ?)";
    await this.owner.tables.database.runAll([
      ...changes,
      [sql, this.name, head, paid, creditors, toBinary(SegmentSchema, segment)],
    ]);
    this.segments.push({ head, paid, creditors });
  }

  /** Applies a stored cycle. If the journal does not lead to its head, the open payments' outcomes are unknown: they are dropped. */
  settle({ cycle, height, time, positions }: SettledCycle): Promise<void> {
    const { head = EMPTY_HEAD, net = 0 } = positions[this.member] ?? {};
    return this.owner.tables.exclusive(async () => {
      const covered = this.upTo(head);
      const paid = covered?.reduce((sum, each) => sum + each.paid, 0) ?? null;
      const due = paid === null || (paid === 0 && net === 0) ? null : 0;
      const update = "UPDATE cycles SET paid = ?, due = ? WHERE journal = ? AND cycle = ?";
      const heads = JSON.stringify((covered ?? this.segments).map((each) => each.head));
      const changes: readonly Statement[] = covered
        ? this.end([`${OPEN} AND segment IN ${LISTED}`, this.name, heads], { state: "settled", cycle, height, time })
        : [[`DELETE FROM payments WHERE ${OPEN}`, this.name]];
      await this.commit({ cycle, head, generation: this.generation }, [
        ...changes,
        [`DELETE FROM segments WHERE journal = ? AND head IN ${LISTED}`, this.name, heads],
        [update, paid, due, this.name, cycle],
      ]);
      this.balance += net;
    });
  }

  /** Returns whether this state names this run of the writer. */
  isWriterIn({ members }: NettingGroup): boolean {
    return members[this.member]!.writer?.id === this.owner.id;
  }

  /** Applies the rest of a state whose cycles are all applied. A new generation voids all segments. */
  enter(group: NettingGroup): Promise<void> {
    const { generation, balance, retired } = group.members[this.member]!;
    return this.owner.tables.exclusive(async () => {
      if (generation > this.generation) {
        // Another writer may have signed them again, so their outcome is unknown until this one has registered.
        if (this.open.count > 0 && !retired && !this.isWriterIn(group)) return;
        await this.commit({ cycle: this.cycle, head: this.head, generation }, [
          ...(this.open.count > 0 ? await this.judgeAgain(group) : []),
          ["DELETE FROM segments WHERE journal = ?", this.name],
        ]);
      }
      Object.assign(this, { group, balance });
    });
  }

  /**
   * Returns whether open payments may be signed again in a new generation. After a restart that must be the one of this
   * writer's registration: in any other, an earlier run may have rejected them.
   */
  private continuesIn(group: NettingGroup): boolean {
    const { generation, renewableFrom } = group.members[this.member]!;
    if (!this.isWriterIn(group)) return false;
    return this.isWriterIn(this.group) ? renewableFrom <= this.generation : generation === this.generation + 1;
  }

  /** Voids the open payments that cannot settle in a new generation, and takes the others out of their segments. */
  private async judgeAgain(group: NettingGroup): Promise<readonly Statement[]> {
    const { tables, now } = this.owner;
    const outcome = { state: "void", cycle: null, height: 0, time: now() } as const;
    // The payments of a suspended bank all end too, but with that reason.
    if (!this.continuesIn(group) && !group.members[this.member]!.suspended) return this.end([OPEN, this.name], outcome);
    // If they ended later, a copy of the volume from in between could still sign them.
    const unreadable = JSON.stringify(await this.listUnreadable());
    const open = await tables.all<OpenPayment>(
      `SELECT id, creditor, amount FROM payments WHERE ${OPEN} AND id NOT IN ${LISTED} ORDER BY id`,
      this.name,
      unreadable,
    );
    const leftToday = await this.readLeftToday();
    return [
      ...(await runCooperatively(markRefused(group, this.member, open, leftToday))),
      ...this.end([`${OPEN} AND (refs ->> 'refused' IS NOT NULL OR id IN ${LISTED})`, this.name, unreadable], outcome),
      [`UPDATE payments SET segment = NULL WHERE ${OPEN}`, this.name],
    ];
  }

  /** Returns the ids of the open payments whose key is missing. */
  private async listUnreadable(): Promise<readonly number[]> {
    const { tables } = this.owner;
    if (tables.keys.lockedAt === 0 && !this.needsRenewal) return [];
    const sql = `SELECT * FROM payments WHERE ${OPEN} AND id > ? ORDER BY id LIMIT 1000`;
    const ids: number[] = [];
    for (let after = 0; ;) {
      const rows = await tables.all<StoredPayment>(sql, this.name, after);
      if (rows.length === 0) return ids;
      ids.push(...rows.filter((row) => !tables.decrypt(row)).map(({ id }) => id));
      after = rows.at(-1)!.id;
    }
  }

  /** Gives the selected payments their outcome, and each of their files its reports. */
  private end(
    [selected, ...values]: Statement,
    { state, cycle, height, time }: Pick<PaymentRow, "state" | "cycle" | "height" | "time">,
  ): readonly Statement[] {
    const { bic, now, feedStart } = this.owner;
    const table = state === "void" ? "rejections" : "feed";
    const perEntry = Math.max(1, Math.floor(entryRoomOf(this.owner) / reportedBytes(undefined, state === "void")));
    const numbered = `SELECT id, file, row_number() OVER (PARTITION BY file ORDER BY id) - 1 AS number
      FROM payments INDEXED BY open_payments WHERE ${selected}`;
    const reports = `SELECT ?, ?, ?, json_group_array(id) FROM (${numbered})
      GROUP BY file, number / ${perEntry} ORDER BY min(id)`;
    return [
      ...advanceFeed(feedStart(height)),
      [
        `INSERT INTO ${table} (sender, height, time, ids) ${reports}`,
        bic,
        height,
        height > 0 ? now() : time,
        ...values,
      ],
      [
        `UPDATE payments SET state = ?, cycle = ?, height = ?, time = ? WHERE ${selected}`,
        state,
        cycle,
        height,
        time,
        ...values,
      ],
    ];
  }

  private async commit(next: Pick<Journal, "cycle" | "head" | "generation">, changes: readonly Statement[]) {
    const save: Statement = [
      "REPLACE INTO journals VALUES (?, ?, ?, ?)",
      this.name,
      next.cycle,
      next.head,
      next.generation,
    ];
    await this.owner.tables.database.run(...changes, save);
    await this.load();
  }
}
