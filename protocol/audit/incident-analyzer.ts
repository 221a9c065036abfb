/**
 * The part of an incident report that the chain can prove: payments that became final late, members that were silent,
 * regions that settlement did not wait for, and what validators and people did in that time.
 */

import { createCache } from "../../lib/cache.ts";
import { decodeGossip, type Gossip } from "../codec/gossip.ts";
import { auditNameOf } from "../codec/stated-uetr.ts";
import { maxAllToAllMembers } from "../consensus/parameters.ts";
import type { Block } from "../consensus/types.ts";
import { extractSearchFields } from "./search-fields.ts";
import { type FinalBlock, maxHeaders } from "./trail/final-blocks.ts";
import { type AuditAction, type AuditRecord, parseAction } from "./trail/record.ts";

/** A period, in ms since the Unix epoch. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

export interface Incident extends Span {
  /** End of the incident before, which is not included; 0 if there is none. */
  readonly earlier: number;
  /** UETRs (hexadecimal) of late payments; `from` is when the first was accepted, `until` when the last was final. */
  readonly late: readonly string[];
  /** The same payments' ids in the ledger, by the digest of the batch that settled each; of an open payment, the first batch that has it. */
  readonly batches: ReadonlyMap<string, readonly string[]>;
  /** Longest wait of a payment, ms. */
  readonly longest: number;
  /** UETRs of payments that were accepted but are in no final block of these trails. */
  readonly open: readonly string[];
  /** Members from which no vote arrived while others were voting. */
  readonly silent: readonly (Span & { readonly seat: string })[];
  /** Regions that settlement did not wait for; `until` is 0 while that lasts. */
  readonly degraded: readonly (Span & { readonly region: string })[];
  readonly acts: readonly {
    readonly time: number;
    readonly seat: string;
    readonly party: string;
    readonly act: AuditAction;
  }[];
}

export interface IncidentOptions extends Span {
  /** 0: only the last incident counts. */
  readonly from: number;
  /** Wait from which a payment counts as late, ms. */
  readonly late: number;
}

export interface IncidentAnalyzer {
  /** Reads a record of the trail of `seat`. Trails have to be read together, in order of time. */
  addRecord(seat: string, record: AuditRecord): void;
  /** Reads the next blocks that these trails prove. */
  addFinalBlocks(blocks: readonly FinalBlock[]): void;
  /** Returns undefined when no payment was late. Call this once, at the end. */
  report(): Incident | undefined;
}

/** A member counts as silent after this many seconds in which only other members voted. */
const maxSilenceSeconds = 5;
/** Acts from this long before the first late payment are included as possible causes, ms. */
const lookbackMs = 600_000;
/** Time in which no payment waits, after which the next one belongs to another incident, ms. */
const quietPeriodMs = 600_000;
/** Acts of the trail itself, and everyday ones, which are left out. */
const routine = /^(trail-|handover$|private-access$|security$|epoch$|more(-messages)?$)/;

export function createIncidentAnalyzer(options: IncidentOptions): IncidentAnalyzer {
  const waits = createDelayTracker(options);
  const silences = createSilenceTracker();
  const finality = createFinalityTracker();
  const bodies = createCache<string, Block["body"]>(4 * maxHeaders);
  const degraded: Incident["degraded"][number][] = [];
  let acts: Incident["acts"][number][] = [];
  /** Times of the newest block at the last two calls of `addFinalBlocks`. */
  let reached: readonly [number, number] = [0, 0];
  /** Time of the last message: until then the payments wait that are in no final block. */
  let now = 0;

  return {
    addRecord(seat, record) {
      const { kind, direction, party, time } = record;
      if (kind === "action") {
        const act = parseAction(record);
        if (act && !routine.test(act.act)) acts.push({ time, seat, party, act });
        return;
      }
      if (kind === "batch") return waits.addBatch(record);
      now = Math.max(now, time);
      const decoded = decodeGossip(record.content);
      if (decoded.kind !== "ok") return;
      const message = decoded.value;
      finality.addMessage(message, time);
      if (message.kind === "proposal") {
        const { hash, body } = message.proposal.block;
        if (!bodies.peek(hash)) bodies.set(hash, body);
      }
      if (message.kind !== "vote" && message.kind !== "region-vote") return;
      const isStalled = direction === "sent" && message.vote.kind === "nullify";
      silences.recordVote(direction === "sent" ? seat : party, Math.floor(time / 1_000), isStalled);
    },
    addFinalBlocks(blocks) {
      const [since, last] = reached;
      // Payments accepted before then were not delayed.
      if (waits.isEmpty()) acts = acts.filter(({ time }) => time >= since - lookbackMs);
      for (const { hash, header, finalAt } of finality.withTimes(blocks)) {
        const { batches, coverage } = bodies.peek(hash) ?? { batches: [], coverage: [] };
        for (const { digest } of batches) waits.settle(digest, finalAt);
        for (const change of coverage) applyCoverageChange(degraded, change, header.time);
      }
      reached = [last, Math.max(last, blocks.at(-1)?.header.time ?? 0)];
      waits.turn();
    },
    report() {
      const { waited, earlier } = waits.end(now);
      if (waited.length === 0) return undefined;
      const slow = waited.map((wait) => ({ ...wait, end: wait.end ?? now }));
      // `reduce` because there are too many payments for the arguments of one call.
      const span = {
        from: slow.reduce((first, { time }) => Math.min(first, time), Number.POSITIVE_INFINITY),
        until: slow.reduce((last, { end }) => Math.max(last, end), 0),
      };
      return {
        ...span,
        earlier,
        late: slow.map(({ uetr }) => auditNameOf(uetr)),
        batches: groupByBatch(slow),
        longest: slow.reduce((longest, { time, end }) => Math.max(longest, end - time), 0),
        open: waited.flatMap(({ uetr, end }) => (end === undefined ? [auditNameOf(uetr)] : [])),
        silent: silences.within(span),
        degraded: degraded.filter(({ from, until }) => from <= span.until && (until === 0 || until >= span.from)),
        acts: acts
          .filter(({ time }) => time >= span.from - lookbackMs && time <= span.until)
          .sort((a, b) => a.time - b.time),
      };
    },
  };
}

/**
 * Estimates when blocks became final. A header has the time of its proposal, which may be before an outage. The block
 * was not final before the first finalize vote for it or for a descendant.
 */
function createFinalityTracker() {
  const firstVotes = createCache<string, number>(4 * maxHeaders);
  return {
    addMessage(message: Gossip, time: number): void {
      const ballot =
        message.kind === "vote" ? message.vote : message.kind === "certificate" ? message.certificate : undefined;
      if (ballot?.kind === "finalize" && firstVotes.peek(ballot.block) === undefined)
        firstVotes.set(ballot.block, time);
    },
    /** Adds `finalAt`, ms since the Unix epoch, to blocks in ascending order. */
    withTimes(blocks: readonly FinalBlock[]) {
      for (const { hash, header } of blocks.toReversed()) {
        const time = firstVotes.peek(hash);
        if (time !== undefined && firstVotes.peek(header.parent) === undefined) firstVotes.set(header.parent, time);
      }
      return blocks.map((block) => ({
        ...block,
        finalAt: Math.max(block.header.time, firstVotes.peek(block.hash) ?? 0),
      }));
    },
  };
}

function applyCoverageChange(
  degraded: Incident["degraded"][number][],
  { kind, regions }: Block["body"]["coverage"][number],
  time: number,
): void {
  for (const region of regions) {
    const open = degraded.findIndex((span) => span.region === region && span.until === 0);
    if (kind === "degrade-region") degraded.push({ region, from: time, until: 0 });
    else if (open >= 0) degraded[open] = { ...degraded[open]!, until: time };
  }
}

/** A batch that validators accepted. */
interface AcceptedBatch {
  readonly record: AuditRecord;
  /** When the first of them accepted it. */
  time: number;
  /** When it was final; undefined while it is open. */
  end: number | undefined;
}

type Generation = Map<string, AcceptedBatch>;

interface Wait {
  /** When a validator first accepted the payment. */
  readonly time: number;
  /** When it was final; undefined while it is open. */
  readonly end: number | undefined;
  /** Digest. */
  readonly batch: string;
}

/** Maximum number of finalization times kept: by its validator's clock, a batch may be accepted after its block. */
const maxEndTimes = 131_072;

/**
 * Finds the payments that wait, and forgets the others. One payment may be in several batches, because its gateway sends
 * it to another validator when the first does not answer: it waits from the first on, until any of them is final.
 */
function createDelayTracker({ from, until, late }: IncidentOptions) {
  /** By payment. */
  const waits = new Map<string, Wait>();
  /** Batches by digest, one generation per call of `turn`, oldest first. The middle generation is evaluated. */
  let generations: readonly [Generation, Generation, Generation] = [new Map(), new Map(), new Map()];
  /** Batches that were not final when they were evaluated. */
  const open = new Map<string, AcceptedBatch>();
  const ends = createCache<string, number>(maxEndTimes);

  const find = (batch: string) => [open, ...generations].find((each) => each.has(batch))?.get(batch);
  const mayWait = ({ time, end }: AcceptedBatch) =>
    time >= from && time <= until && (end === undefined || end - time >= late);

  function add(batch: string, { record, time, end }: AcceptedBatch, isLate: boolean): void {
    for (const uetr of extractSearchFields(record).payments ?? []) {
      const known = waits.get(uetr);
      if (!known && !isLate) continue;
      const isFirst = !known || (end ?? Number.POSITIVE_INFINITY) < (known.end ?? Number.POSITIVE_INFINITY);
      waits.set(uetr, { ...(isFirst ? { end, batch } : known), time: Math.min(time, known?.time ?? time) });
    }
  }

  function turn(): void {
    const [, evaluated, newest] = generations;
    const known = waits.size;
    for (const [batch, accepted] of evaluated) if (mayWait(accepted)) add(batch, accepted, true);
    // Other validators may have accepted the new payments slightly earlier or later.
    const others = waits.size > known ? generations : [evaluated];
    if (waits.size > 0) for (const each of others) for (const [batch, accepted] of each) add(batch, accepted, false);
    for (const [batch, accepted] of evaluated) if (accepted.end === undefined) open.set(batch, accepted);
    generations = [evaluated, newest, new Map()];
  }

  return {
    turn,
    isEmpty: () => waits.size === 0,
    addBatch(record: AuditRecord): void {
      const { batches: [batch] = [] } = extractSearchFields(record);
      if (batch === undefined) return;
      const { time } = record;
      const known = find(batch);
      // Copied, since a slice would keep the whole file in memory.
      const copy = { ...record, content: Uint8Array.from(record.content) };
      // A faulty validator may log the batch of another as its own.
      if (known) known.time = Math.min(known.time, time);
      else generations[2].set(batch, { record: copy, time, end: ends.peek(batch) });
    },
    settle(batch: string, time: number): void {
      if (ends.peek(batch) === undefined) ends.set(batch, time);
      const accepted = find(batch);
      if (!accepted || accepted.end !== undefined) return;
      accepted.end = time;
      if (open.delete(batch)) add(batch, accepted, false);
    },
    /** Returns those that were late. Those that are open wait until the time `now`. */
    end(now: number): LatePayments {
      turn();
      turn();
      const waited = [...waits].flatMap(([uetr, wait]) =>
        (wait.end ?? now) - wait.time >= late ? [{ uetr, ...wait }] : [],
      );
      return from > 0 ? { waited, earlier: 0 } : selectLastIncident(waited);
    },
  };
}

interface LatePayments extends Pick<Incident, "earlier"> {
  readonly waited: readonly (Wait & { readonly uetr: string })[];
}

/** Returns the payments of the last incident. */
function selectLastIncident(waits: LatePayments["waited"]): LatePayments {
  const sorted = [...waits].sort((a, b) => a.time - b.time);
  let first = 0;
  let earlier = 0;
  let until = 0;
  for (const [i, { time, end = Number.POSITIVE_INFINITY }] of sorted.entries()) {
    if (time > until + quietPeriodMs) [first, earlier] = [i, until];
    until = Math.max(until, end);
  }
  return { waited: sorted.slice(first), earlier };
}

function groupByBatch(payments: LatePayments["waited"]): Incident["batches"] {
  const groups = Map.groupBy(payments, ({ batch }) => batch);
  return new Map([...groups].map(([batch, group]) => [batch, group.map(({ uetr }) => uetr)]));
}

/**
 * Finds the periods in which a member was silent while others voted. In a large swarm a trail has the others' votes only
 * while its validator is an aggregator or gives up on a view (`isStalled`), so other seconds show nothing.
 */
function createSilenceTracker() {
  /** Per member: the second of its last vote, and the number of seconds with votes until then. */
  const lastSeen = new Map<string, { readonly second: number; readonly count: number }>();
  const pauses: Incident["silent"][number][] = [];
  let now = 0;
  let counted = 0;
  let count = 0;
  let voters = new Set<string>();

  return {
    recordVote(seat: string, second: number, isStalled: boolean): void {
      if (second > now) [now, voters] = [second, new Set()];
      voters.add(seat);
      const showsAll = isStalled || lastSeen.size <= maxAllToAllMembers || 3 * voters.size > lastSeen.size;
      if (showsAll && now > counted) [counted, count] = [now, count + 1];
      const last = lastSeen.get(seat);
      if (last && second <= last.second) return;
      if (last && second - last.second > maxSilenceSeconds && count - last.count > maxSilenceSeconds)
        pauses.push({ seat, from: last.second * 1_000, until: second * 1_000 });
      lastSeen.set(seat, { second, count });
    },
    within({ from, until }: Span): Incident["silent"] {
      const lasting = [...lastSeen].flatMap(([seat, last]) =>
        count - last.count < maxSilenceSeconds ? [] : [{ seat, from: last.second * 1_000, until }],
      );
      return [...pauses, ...lasting]
        .filter((pause) => pause.from <= until && pause.until >= from)
        .map((pause) => ({ ...pause, until: Math.min(pause.until, until) }));
    },
  };
}
