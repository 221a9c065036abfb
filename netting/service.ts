/** The calls of authenticated members and of the auditor. */
import { hash } from "node:crypto";
import { toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createContextKey, type HandlerContext, type ServiceImpl } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import { verifySignature } from "../lib/keys/hybrid.ts";
import { cycleDigest } from "../protocol/netting/digests.ts";
import { fieldFromHex, lastCycle, takesPart } from "../protocol/netting/group.ts";
import type { JournalEntry } from "../protocol/netting/journal.ts";
import { entriesOf, maxSegmentEntries, segmentFor } from "../protocol/netting/segment.ts";
import {
  type AgentService,
  type CoSignRequest,
  type GetCycleRequest,
  type Segment,
  SegmentSchema,
  type SyncRequest,
} from "../protocol/proto/netting/v1/agent_pb.js";
import { expiryMarginMs, type Refusal, type Summary, verifySegment } from "./admission.ts";
import { type AuditRecord, sealAuditRecord } from "./audit-record.ts";
import { paysOthers, prefixWithout } from "./exclusions.ts";
import { type AgentState, missingSigners, syncWaitMs } from "./state.ts";

/** A number is a member's index. */
export type Caller = number | "auditor" | "anonymous";
export const callerKey = createContextKey<Caller>("anonymous");

/** A page ends with the segment that exceeds this. */
const pageBytes = 2 << 20;

function memberOf({ values }: HandlerContext): number {
  const caller = values.get(callerKey);
  if (typeof caller !== "number") throw new ConnectError("only members may call this", Code.PermissionDenied);
  return caller;
}

function statusFor(state: AgentState, member: number) {
  const view = state.view!;
  const { proposal } = state;
  const { head, generation } = view.group.members[member]!;
  const settledCycle = lastCycle(view.group);
  const isAsked = proposal && proposal.cycle.cycle > settledCycle && missingSigners(proposal).includes(member);
  const journal = state.accepted(view, member);
  const acceptedHead = journal.at(-1)?.head ?? head;
  const absent = state.proverFor(view) ? [] : state.exclusions.list("absent");
  // Only a journal of which nothing can settle is renewed, so that this voids no cycle.
  const waitsForAbsent = prefixWithout(journal, absent).length === 0 && paysOthers(journal, absent);
  // A segment is never cut again, so one that the circuit cannot take would block its journal.
  const slots = state.proverFor(view)?.slots ?? (view.group.requireProof ? 0 : maxSegmentEntries);
  const status = {
    generation,
    absent,
    blocked: waitsForAbsent || state.refusedNets.get(member) === generation,
    maxSegmentEntries: Math.min(slots, maxSegmentEntries),
    proposal: isAsked ? JSON.stringify(proposal.cycle) : "",
  };
  const version = hash("sha256", JSON.stringify([status, acceptedHead, settledCycle]), "base64");
  return { ...status, version, acceptedHead: hexToBytes(acceptedHead), settledCycle: BigInt(settledCycle) };
}

async function sync(state: AgentState, member: number, { knownVersion, storedCycle }: SyncRequest) {
  state.storedCycles.set(member, Number(storedCycle));
  await state.until(() => statusFor(state, member).version !== knownVersion, syncWaitMs);
  return statusFor(state, member);
}

function* append(
  state: AgentState,
  member: number,
  segments: readonly Segment[],
): Generator<void, Refusal | undefined> {
  const view = state.view!;
  const maxEntries = view.group.requireProof ? statusFor(state, member).maxSegmentEntries : maxSegmentEntries;
  const verified: { summary: Summary; body: Uint8Array }[] = [];
  let invalid: Refusal | undefined;
  for (const segment of segments) {
    const body = toBinary(SegmentSchema, segment);
    const summary =
      segment.leaves.length > 32 * maxEntries ? "too-large" : yield* verifySegment(view, member, segment, body.length);
    state.noteCall(member);
    if (typeof summary === "string") {
      invalid = summary;
      break;
    }
    verified.push({ summary, body });
  }
  if (state.view!.chainId !== view.chainId) return "other-generation";
  return state.journals.append(state.view!, member, verified, Date.now()) ?? invalid;
}

function findCycle({ store, proposal }: AgentState, number: number) {
  const cycle = store.cycle(number);
  if (cycle) return { cycle, segments: store.segments(number) };
  if (proposal?.cycle.cycle === number) return proposal;
  throw new ConnectError(`the agent does not have cycle ${number}`, Code.NotFound);
}

function getCycle(state: AgentState, member: number, request: GetCycleRequest) {
  const found = request.cycle === 0n ? undefined : findCycle(state, Number(request.cycle));
  const remaining = (found?.segments ?? state.journals.of(member)).slice(request.offset);
  const segments: Segment[] = [];
  for (let bytes = 0; bytes < pageBytes && segments.length < remaining.length;) {
    const next = remaining[segments.length]!;
    segments.push(segmentFor(state.store.body(next), member));
    bytes += next.bytes;
  }
  return { cycle: found ? JSON.stringify(found.cycle) : "", segments, more: segments.length < remaining.length };
}

function coSign({ proposal, notify }: AgentState, member: number, { signature, ...request }: CoSignRequest) {
  const refuse = (reason: string) => new ConnectError(reason, Code.FailedPrecondition);
  const expiresAt = Number(request.expiresAt);
  const bank = proposal?.view.banks[member];
  if (!proposal || !bank) throw refuse("no cycle is proposed");
  if (!takesPart(proposal.view.group.members[member]!, proposal.cycle.positions[member]!))
    throw refuse("the member neither pays nor receives in the proposed cycle");
  if (!Number.isSafeInteger(expiresAt) || expiresAt < Date.now() + expiryMarginMs)
    throw refuse("the expiry is out of range");
  const { chainId, group } = proposal.view;
  if (!verifySignature(hexToBytes(bank.key), cycleDigest(chainId, group, proposal.cycle, expiresAt), signature))
    throw refuse("the signature is not that of the proposed cycle");
  proposal.signatures.set(member, { expiresAt, signature: Buffer.from(signature).toString("base64") });
  notify();
  return {};
}

function* readAuditRecord({ store }: AgentState, number: number): Generator<void, AuditRecord> {
  const cycle = store.cycle(number);
  const segments = store.segments(number);
  if (!cycle || segments.length === 0) throw new ConnectError(`the agent does not have cycle ${number}`, Code.NotFound);
  const from = cycle.positions.map(
    ({ head }, member) => segments.find(({ debtor }) => debtor === member)?.from ?? head,
  );
  const entries: JournalEntry[] = [];
  for (const segment of segments) {
    entries.push(...entriesOf(store.body(segment)));
    yield;
  }
  return { cycle, from: from.map(fieldFromHex), entries };
}

export const createService = (
  state: AgentState,
  onRefused: (reason: Refusal) => void,
): Omit<ServiceImpl<typeof AgentService>, "getCertificate"> => ({
  sync: (request, context) => sync(state, memberOf(context), request),
  getCycle: (request, context) => getCycle(state, memberOf(context), request),
  coSign: (request, context) => coSign(state, memberOf(context), request),
  async append({ segments }, context) {
    const member = memberOf(context);
    const refusal = await state.schedule({ sender: `${member}` }, append(state, member, segments));
    if (refusal) onRefused(refusal);
    state.notify();
    return { acceptedHead: statusFor(state, member).acceptedHead, refusal: refusal ?? "" };
  },
  async getAuditRecord({ cycle }, { values }) {
    if (values.get(callerKey) !== "auditor")
      throw new ConnectError("only the auditor may call this", Code.PermissionDenied);
    const record = await state.schedule({ sender: "auditor" }, readAuditRecord(state, Number(cycle)));
    state.log.info({ cycle: Number(cycle) }, "cycle-audited");
    return { record: await sealAuditRecord(state.view!.group.auditorKey, record) };
  },
});
