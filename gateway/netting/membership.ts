/** Runs a bank's part in one group: follows the chain, sends its journal to the agent, co-signs, and fetches credits. */
import type { Logger } from "pino";
import { failOver } from "../../client/failover.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { buildInstitutionTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import type { NettingOrder } from "../../protocol/netting/actions.ts";
import { cycleDigest, headDigest, nextCycle, settledCycleDigest } from "../../protocol/netting/digests.ts";
import {
  cycleSchema,
  fieldFromHex,
  lastCycle,
  type NettingGroup,
  type NettingMember,
  needsWriter,
  type SettledCycle,
  settledCycleSchema,
  takesPart,
} from "../../protocol/netting/group.ts";
import { maxCycleEntries } from "../../protocol/netting/journal.ts";
import { headOf, maxSegmentEntries, segmentDigest } from "../../protocol/netting/segment.ts";
import type { Segment } from "../../protocol/proto/netting/v1/agent_pb.js";
import type { LookupScope } from "../chain/message-lookup.ts";
import { type AgentConnection, connectAgent, memberTokens } from "./agent-client.ts";
import { readCycle } from "./chain-reads.ts";
import { type CheckedCycle, checkCycle } from "./cycle-check.ts";
import { deliverNextCycle } from "./deliveries.ts";
import type { Journal } from "./journal.ts";
import { openBackup, type WriterKey } from "./payloads.ts";

export interface MemberBank {
  /** The newest HPKE key, and the seeds of all that are kept. */
  readonly key: WriterKey;
  readonly seeds: readonly Uint8Array[];
  /** True while an earlier key of the bank is missing, and the bank has not given it up. */
  readonly awaitsKey: boolean;
  readonly log: Logger;
  readonly signal: AbortSignal;
  scope(): LookupScope;
  /** Signs with the bank's key. Rejects if that cannot be used. */
  sign(digest: Uint8Array): Promise<Uint8Array>;
  /** Payments that settled up to this time need not be known, ms since the Unix epoch. */
  horizon(): number;
  /** Up to this time the bank does without credits that no source serves, ms since the Unix epoch. */
  reconciledUntil(): number;
  /** Returns whether another writer has taken over in any group. */
  isReplaced(): boolean;
}

const IDLE_MS = 200;
const RETRY_MS = 1_000;
const ORDER_RETRY_MS = 3_000;
/** Slower than the ledger's rate limit, so that an agent cannot use up the bank's orders. */
const RENEWAL_INTERVAL_MS = 15_000;
const HEAD_LIFETIME_MS = 86_400_000;
const ORDER_LIFETIME_MS = 600_000;
/** The agent is not trusted, so it may delay a starting writer only this long. */
const FIRST_SYNC_MS = 30_000;
/** The same once it has failed. */
const FAILED_SYNC_MS = 5_000;
const PAST_ALL_SEGMENTS = 0xffff_ffff;

const hasHadWriter = ({ writer, writerRevoked }: NettingMember) => writer !== undefined || writerRevoked === true;

export class Membership {
  readonly journal: Journal;
  /** The newest quorum read. */
  latest: NettingGroup;
  private readonly bank: MemberBank;
  private readonly chainId: Digest;
  private chainFault: string | undefined = "is reading the settled cycles";
  private comparesUntil = Number.POSITIVE_INFINITY;
  private hasRegistered = false;
  private connection: (AgentConnection & { readonly agent: string }) | undefined;
  private version = "";
  private sentHead = "";
  private proposal = "";
  private checked: { readonly proposal: string; readonly result: CheckedCycle } | undefined;
  private orderedAt = 0;
  private renewedAt = 0;

  constructor(bank: MemberBank, journal: Journal) {
    this.bank = bank;
    this.journal = journal;
    this.latest = journal.group;
    this.chainId = toHex(bank.scope().directory.chainId) as Digest;
  }

  /** Why the journal may lack a payment that can settle; undefined if it has all. */
  get fault(): string | undefined {
    if (this.isReplaced) return "has been replaced by another";
    const states = [this.journal.group, this.latest].map(({ members }) => members[this.journal.member]!);
    const isFenced = this.isRegistered || states.every((member) => member.retired || !needsWriter(member));
    return this.chainFault ?? (isFenced ? undefined : "is registering");
  }

  get isRegistered(): boolean {
    return this.journal.isWriterIn(this.journal.group) && this.journal.isWriterIn(this.latest);
  }

  get isReplaced(): boolean {
    const { writer } = this.latest.members[this.journal.member]!;
    return this.hasRegistered && writer !== undefined && writer.id !== this.journal.owner.id;
  }

  /** Resolves after the bank's signal has aborted. */
  async run(): Promise<void> {
    const close = () => this.connection?.close();
    this.bank.signal.addEventListener("abort", close);
    const takeChecked = ({ root, sharesRoot }: SettledCycle) => {
      const result = this.checked?.result;
      if (result?.root !== root || result.sharesRoot !== sharesRoot) return undefined;
      this.checked = undefined;
      return result;
    };
    const segmentsOf = (cycle: number) => this.segmentsOf(cycle);
    await Promise.all([
      this.repeat("follow the chain", () => this.followChain()),
      this.repeat("register", () => this.register()),
      this.repeat("send its journal", () => this.sendJournal()),
      this.repeat("co-sign", () => this.coSign()),
      this.repeat("fetch a cycle", () =>
        deliverNextCycle(this.journal, {
          seeds: this.bank.seeds,
          awaitsKey: this.bank.awaitsKey,
          segmentsOf,
          takeChecked,
          waive: (cycle) => this.waive(cycle),
        }),
      ),
    ]);
    close();
  }

  /** `step` returns true if more work is waiting. */
  private async repeat(task: string, step: () => Promise<unknown>): Promise<void> {
    const { log, signal } = this.bank;
    for (let [quietUntil, failedAt] = [0, Number.NEGATIVE_INFINITY]; !signal.aborted;) {
      // A single failure is usually a race with the agent.
      const isRetry = performance.now() < failedAt + 7 * RETRY_MS;
      try {
        if ((await step()) !== true) await sleep(IDLE_MS, signal);
      } catch (error) {
        failedAt = performance.now();
        if (isRetry && failedAt > quietUntil && !signal.aborted) {
          log.warn(
            { group: this.latest.name, reason: String(error).slice(0, 500) },
            `the netting writer cannot ${task}`,
          );
          quietUntil = performance.now() + 10_000;
        }
        await sleep(RETRY_MS, signal);
      }
    }
  }

  private waive({ cycle, time }: Pick<SettledCycle, "cycle" | "time">): boolean {
    if (time > this.bank.reconciledUntil()) return false;
    this.bank.log.warn({ group: this.latest.name, cycle }, "the netting writer skips a cycle that it cannot fetch");
    return true;
  }

  private get agent() {
    this.bank.signal.throwIfAborted();
    const agent = JSON.stringify(this.latest.agent);
    if (this.connection?.agent !== agent) {
      this.connection?.close();
      const tokens = memberTokens(this.chainId, this.latest, this.journal.member, (digest) => this.bank.sign(digest));
      this.connection = { ...connectAgent(this.latest.agent, tokens), agent };
    }
    return this.connection.client;
  }

  private async *segmentsOf(cycle: number): AsyncGenerator<Segment> {
    for (let offset = 0; offset < maxCycleEntries;) {
      const { segments, more } = await this.agent.getCycle({ cycle: BigInt(cycle), offset });
      yield* segments;
      if (!more || segments.length === 0) return;
      offset += segments.length;
    }
  }

  private isSigned(segment: Segment): boolean {
    const { directory } = this.bank.scope();
    const group = this.latest;
    const debtor = directory.institutions.get(directory.institution(group.members[segment.debtor]?.bic ?? "") ?? -1);
    return !!debtor && verifySignature(debtor.key, segmentDigest(this.chainId, group, segment), segment.signature);
  }

  private async followChain(): Promise<void> {
    const { journal, latest: group } = this;
    // A quorum may include a validator that lags.
    const { generation, sequence } = group.members[journal.member]!;
    if (lastCycle(group) < journal.cycle || generation < journal.generation) return;
    if (sequence < journal.group.members[journal.member]!.sequence) return;
    for (let number = await this.storeCycles(group); number <= lastCycle(group); number++) {
      this.bank.signal.throwIfAborted();
      const cycle = (await journal.storedCycle(number))!;
      const head = cycle.positions[journal.member]?.head ?? journal.head;
      if (!journal.upTo(head) && hasHadWriter(group.members[journal.member]!)) await this.rebuild(cycle, head);
      await journal.settle(cycle);
    }
    await journal.enter(group);
    this.chainFault = undefined;
    this.limitComparison(FIRST_SYNC_MS);
  }

  private limitComparison(ms: number): void {
    this.comparesUntil = Math.min(this.comparesUntil, performance.now() + ms);
  }

  /** Stores the cycles that are not applied, each verified by its successor. Returns the number of the first. */
  private async storeCycles(group: NettingGroup): Promise<number> {
    const { journal, bank } = this;
    if (lastCycle(group) === journal.cycle) return journal.cycle + 1;
    for (let cycle = group.cycles.at(-1)!; ;) {
      await journal.storeCycle(cycle);
      const number = cycle.cycle - 1;
      const isOld = cycle.time <= bank.horizon();
      const isBeforeJoining = !cycle.positions[journal.member] || !hasHadWriter(group.members[journal.member]!);
      if (number === journal.cycle || isBeforeJoining || (isOld && journal.generation < 0)) return cycle.cycle;
      const earlier =
        group.cycles.find((each) => each.cycle === number) ??
        (await journal.storedCycle(number)) ??
        (await this.fetchCycleBefore(cycle));
      if (!earlier && this.waive({ cycle: number, time: cycle.time })) return cycle.cycle;
      if (!earlier) throw new Error(`neither the agent, the validators nor the archive serve cycle ${number}`);
      cycle = earlier;
    }
  }

  private async fetchCycleBefore({ cycle, previous }: SettledCycle): Promise<SettledCycle | undefined> {
    const served = await this.agent
      .getCycle({ cycle: BigInt(cycle - 1), offset: PAST_ALL_SEGMENTS }, { timeoutMs: 2_000 })
      .then((response) => settledCycleSchema.parse(JSON.parse(response.cycle)))
      .catch(() => undefined);
    return served && settledCycleDigest(served) === previous!.digest ? served : readCycle(this.bank.scope(), previous!);
  }

  /** Recovers the bank's payments of a cycle from the backups in the agent's copy. */
  private async rebuild({ cycle, time }: SettledCycle, head: string): Promise<void> {
    const { journal, bank } = this;
    this.chainFault = `is rebuilding cycle ${cycle} of ${new Date(time).toISOString()} from the agent's copy`;
    try {
      const own: Segment[] = [];
      let tip = journal.head;
      for await (const segment of this.segmentsOf(cycle)) {
        if (tip === head || segment.debtor !== journal.member || toHex(segment.from) !== tip) continue;
        if (!(await openBackup(bank.seeds, segment))) break;
        own.push(segment);
        tip = toHex(segment.leaves.subarray(-32));
      }
      // Only a path that ends at the settled head has settled: a voided segment has a genuine backup too.
      if (tip !== head) throw new Error(`the agent has no copy of cycle ${cycle} that the bank's key opens`);
      for (const segment of own)
        if (!(await journal.adopt(segment, (await openBackup(bank.seeds, segment))!, true)))
          throw new Error("the journal changed while it was rebuilt");
    } catch (error) {
      if (time > bank.horizon()) throw error;
      await journal.owner.tables.noteSkipped(time);
      bank.log.warn({ group: this.latest.name, cycle }, "the netting writer skips a cycle that it cannot rebuild");
    }
  }

  /** Names this run and its key on the chain. A writer that was replaced does not, or two would take turns. */
  private async register(): Promise<void> {
    const { journal, bank, latest: group } = this;
    const { id, now } = journal.owner;
    const { retired, writer } = group.members[journal.member]!;
    this.hasRegistered ||= writer?.id === id;
    // Registering voids the segments that only the agent has, so the writer first takes them over.
    const isReady = !writer || (!this.chainFault && performance.now() >= this.comparesUntil);
    const isDue = writer?.id === id ? writer.key !== bank.key.publicKey : isReady && !bank.isReplaced();
    if (!isDue || retired || now() < this.orderedAt + ORDER_RETRY_MS) return;
    this.orderedAt = now();
    await this.submit({
      kind: "register-netting-writer",
      ...this.nextOrder(),
      writer: { id, key: bank.key.publicKey },
    });
  }

  /** Voids the bank's segments, so that the payments behind one that cannot settle can overtake it. */
  private async renew(): Promise<void> {
    const { generation, member, owner } = this.journal;
    const isRenewed = this.latest.members[member]!.generation > generation;
    if (isRenewed || owner.now() < this.renewedAt + RENEWAL_INTERVAL_MS) return;
    this.renewedAt = owner.now();
    await this.submit({ kind: "renew-netting-journal", ...this.nextOrder() });
  }

  private nextOrder() {
    const { bic, sequence } = this.latest.members[this.journal.member]!;
    return { group: this.latest.name, bic, sequence, expiresAt: this.journal.owner.now() + ORDER_LIFETIME_MS };
  }

  private async submit(action: NettingOrder): Promise<void> {
    const { bank, chainId } = this;
    const { now } = this.journal.owner;
    // The builder signs synchronously, and a device does not.
    let signing: Promise<Uint8Array> | undefined;
    buildInstitutionTransaction(chainId, action, (digest) => {
      signing = bank.sign(digest);
      return new Uint8Array(64);
    });
    const signature = await signing!;
    const transaction = buildInstitutionTransaction(chainId, action, () => signature).bytes;
    const { validators, timeoutMs } = bank.scope();
    if (!(await failOver(validators, now(), ({ client }) => client.submitOrder({ transaction }, { timeoutMs }))))
      throw new Error(`no validator accepts the order ${action.kind}`);
  }

  private async sendJournal(): Promise<boolean> {
    const { journal, bank } = this;
    if (this.chainFault || this.latest.members[journal.member]!.retired) return false;
    const undelivered = await journal.undelivered();
    const storedCycle = BigInt(undelivered ? undelivered.cycle - 1 : journal.cycle);
    const state = await this.agent.sync({ knownVersion: this.version, storedCycle }).catch((error) => {
      this.limitComparison(FAILED_SYNC_MS);
      throw error;
    });
    this.version = state.version;
    this.proposal = state.proposal;
    if (state.generation !== journal.generation) {
      this.limitComparison(FAILED_SYNC_MS);
      return false;
    }
    const accepted = toHex(state.acceptedHead);
    if (!journal.upTo(accepted)) await this.adoptUnsettled();
    this.comparesUntil = 0;
    if (this.fault || !this.isRegistered) return false;
    if (state.blocked || journal.needsRenewal) await this.renew();
    const absent = [...journal.group.members.keys()].filter((member) => state.absent.includes(member));
    if (accepted === journal.tip)
      await journal.cut(bank.key, Math.min(state.maxSegmentEntries, maxSegmentEntries), absent);
    const next = journal.segments[journal.upTo(accepted)?.length ?? -1];
    const segment = next && (await journal.readSegment(next.head));
    const total = next && journal.totalAt(next.head);
    if (!segment || !total) return false;
    const { group, member, owner } = journal;
    const signed = {
      member,
      generation: segment.generation,
      head: headOf(segment),
      paidTotal: total.paidTotal,
      expiresAt: owner.now() + HEAD_LIFETIME_MS,
    };
    segment.expiresAt = BigInt(signed.expiresAt);
    segment.paidTotal = BigInt(signed.paidTotal ?? 0);
    segment.signature = await bank.sign(segmentDigest(this.chainId, group, segment));
    segment.headSignature = await bank.sign(headDigest(this.chainId, group, signed));
    const { refusal } = await this.agent.append({ segments: [segment] });
    if (refusal !== "") throw new Error(`the agent refuses a segment: ${refusal}`);
    // A pause after a short segment lets single payments share the next one's signatures.
    const isNew = next.head !== this.sentHead;
    this.sentHead = next.head;
    return isNew && (next.head !== journal.tip || segment.leaves.length / 32 >= state.maxSegmentEntries);
  }

  /** Takes over the segments that the bank signed from another volume, or after this one's backup was made. */
  private async adoptUnsettled(): Promise<void> {
    const { journal } = this;
    for await (const segment of this.segmentsOf(0)) {
      if (segment.debtor !== journal.member || !this.isSigned(segment)) return;
      const backup = await openBackup(this.bank.seeds, segment);
      if (backup) await journal.adopt(segment, backup, false);
    }
  }

  private async coSign(): Promise<void> {
    const { journal, proposal, chainId } = this;
    const { member } = journal;
    // Until the writer has registered, its journal may stay in an earlier generation.
    const group = this.isRegistered ? journal.group : this.latest;
    if (proposal === "" || this.chainFault || lastCycle(group) !== journal.cycle) return;
    const { root, sharesRoot, positions, cycle: number } = cycleSchema.parse(JSON.parse(proposal));
    if (number !== journal.cycle + 1 || positions.length !== group.members.length) return;
    // An unregistered writer could make a voided head valid again. It signs cycles in which its bank only receives.
    if (!this.isRegistered && positions[member]!.head !== group.members[member]!.head) return;
    // Everything but the result comes from the chain.
    const heads = positions.map(({ head }) => fieldFromHex(head));
    const nets = positions.map(({ net }) => BigInt(net));
    const stated = positions.map(({ paid = 0 }) => BigInt(paid));
    const cycle = nextCycle(group, { root: fieldFromHex(root), sharesRoot, heads, nets, paid: stated });
    const own = journal.upTo(positions[member]!.head);
    if (!own) throw new Error(`cycle ${number} is refused: the bank's journal does not have its head`);
    // A member that takes no part checks nothing, so the agent could give its credit to another.
    const isPaid = (index: number) => own.some(({ creditors }) => creditors & (1 << index));
    const skipped = group.members.find((each, index) => isPaid(index) && !takesPart(each, positions[index]!));
    if (skipped) throw new Error(`cycle ${number} is refused: it leaves out the creditor ${skipped.bic}`);
    const paid = own.reduce((sum, each) => sum + each.paid, 0);
    const debtors = { heads: group.members.map(({ head }) => head), isSigned: (one: Segment) => this.isSigned(one) };
    const identity = JSON.stringify(cycle);
    const result =
      this.checked?.proposal === identity
        ? this.checked.result
        : await checkCycle(cycle, this.segmentsOf(number), { member, paid, proposal: debtors });
    if (typeof result === "string") throw new Error(`cycle ${number} is refused: ${result}`);
    this.checked = { proposal: identity, result };
    const expiresAt = journal.owner.now() + ORDER_LIFETIME_MS;
    const signature = await this.bank.sign(cycleDigest(chainId, group, cycle, expiresAt));
    await this.agent.coSign({ expiresAt: BigInt(expiresAt), signature });
    if (this.proposal === proposal) this.proposal = "";
  }
}
