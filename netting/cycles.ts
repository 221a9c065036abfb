/** Settles one cycle after another: with its members' signatures if possible, otherwise with a proof. */
import { buildAgentTransaction } from "../protocol/ledger/state/governance/transaction.ts";
import type { SettleCycle } from "../protocol/netting/actions.ts";
import { aboveDayLimit, statementOf } from "../protocol/netting/cycle-settlement.ts";
import { debitOf, isActive, lastCycle, paymentLimitOf, takesPart } from "../protocol/netting/group.ts";
import { maxCycleEntries } from "../protocol/netting/journal.ts";
import { entriesOf, leavesOf } from "../protocol/netting/segment.ts";
import { type Summary, sumOf } from "./admission.ts";
import type { GroupView } from "./chain.ts";
import { netSegments, selectSegments } from "./cut-off.ts";
import { paysOthers, prefixWithout } from "./exclusions.ts";
import type { Prover } from "./prover-process.ts";
import { type AgentState, missingSigners, type Proposal } from "./state.ts";

/** Extra time for a member to download and verify a proposal. */
const coSignMsPerEntry = 2;
const resubmitMs = 1_000;
const maxSubmissions = 30;

const exclusionsFor = {
  unsigned: ["absent"],
  "new-generation": ["barred"],
  "new-key": ["absent", "barred"],
  "day-limit": ["barred"],
} as const;

const coSignMs = ({ config }: AgentState, { segments }: Proposal) =>
  1_000 * config.coSignSeconds + coSignMsPerEntry * sumOf(segments, "entries");
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
const activeMembers = ({ group }: GroupView) =>
  group.members.flatMap((member, index) => (isActive(member) ? index : []));

/** What a cycle depends on, and no member can change. Within a generation only cycles lower balances. */
const basisOf = ({ chainId, group }: GroupView) =>
  JSON.stringify([
    chainId,
    lastCycle(group),
    group.agent.key,
    group.members.map((member) => [isActive(member), paymentLimitOf(member)]),
  ]);

/** Returns the members whose signatures the proposal needs, and that have another key or generation by now. */
function voidersOf(now: GroupView, { view, cycle, isProven }: Proposal): number[] {
  return view.group.members.flatMap((member, index) => {
    const position = cycle.positions[index]!;
    const pays = position.head !== member.head;
    const signs = isProven ? pays : takesPart(member, position);
    const hasNewKey = now.banks[index]?.key !== view.banks[index]!.key;
    const hasNewGeneration = now.group.members[index]?.generation !== member.generation;
    return (signs && hasNewKey) || (pays && hasNewGeneration) ? index : [];
  });
}

const isOutdated = ({ signal, view }: AgentState, proposal: Proposal) =>
  signal.aborted || basisOf(view!) !== basisOf(proposal.view) || voidersOf(view!, proposal).length > 0;

/** Starts the cycle again without the member. */
function leaveOut(state: AgentState, proposal: Proposal, member: number, reason: keyof typeof exclusionsFor): void {
  // A proposal that kept no other payment waiting may have been open for hours.
  const lostMs = Math.min(
    performance.now() - proposal.began,
    proposal.isProven ? Number.POSITIVE_INFINITY : coSignMs(state, proposal),
  );
  for (const exclusion of exclusionsFor[reason]) state.exclusions.add(exclusion, member, lostMs);
  state.isCutOffRequested = true;
  const { cycle, positions } = proposal.cycle;
  state.log.warn({ cycle, bic: positions[member]!.bic, reason }, "member-left-out");
}

function leaveOutVoiders(state: AgentState, proposal: Proposal): void {
  const now = state.view!;
  const { banks, group } = proposal.view;
  const isByGovernance = group.members.every(
    ({ generation }, index) => now.group.members[index]?.generation !== generation,
  );
  if (isByGovernance || basisOf(now) !== basisOf(proposal.view)) return;
  for (const member of voidersOf(now, proposal))
    leaveOut(state, proposal, member, now.banks[member]!.key === banks[member]!.key ? "new-generation" : "new-key");
}

/** With a prover, cuts off a cycle to be proven. */
async function cutOff(state: AgentState, view: GroupView, prover: Prover | undefined): Promise<Proposal | undefined> {
  const began = performance.now();
  const barred = state.exclusions.list("barred");
  const absent = prover ? [] : state.exclusions.list("absent");
  const journals = view.banks.map((_, member) =>
    barred.includes(member) ? [] : prefixWithout(state.accepted(view, member), absent),
  );
  const segments = selectSegments(view.group, journals, prover?.slots ?? maxCycleEntries);
  if (segments.length === 0) return undefined;
  // A member that voids its segments meanwhile must not make this fail: it is left out afterwards.
  const isHeld = ({ debtor, generation }: Summary) => state.view!.group.members[debtor]?.generation === generation;
  const netting = netSegments(view.group, segments, (segment) =>
    isHeld(segment) ? leavesOf(state.store.body(segment)) : [],
  );
  const cycle = await state.schedule({ sender: "cycle" }, netting);
  return { view, segments, cycle, signatures: new Map(), began, isProven: prover !== undefined };
}

/** Resubmits until the chain has moved on, or refuses a member's debit. Throws if neither happens. */
async function submit(state: AgentState, proposal: Proposal, evidence: Pick<SettleCycle, "signatures" | "proof">) {
  const action: SettleCycle = { kind: "settle-cycle", ...proposal.cycle, ...evidence };
  // The builder signs synchronously and a device does not, so the first pass only yields the digest.
  let digest: Uint8Array = new Uint8Array(0);
  buildAgentTransaction(proposal.view.chainId, action, (bytes) => (digest = bytes));
  const signature = await state.sign(digest);
  const { bytes } = buildAgentTransaction(proposal.view.chainId, action, () => signature);
  let reason = "";
  for (let sent = 0; !isOutdated(state, proposal); sent++) {
    if (sent === maxSubmissions) throw new Error(`cycle ${action.cycle} has not settled: ${reason}`);
    const previous = reason;
    reason = await state.chain.submit(bytes).then(
      () => "no block includes it",
      (error: Error) => error.message.slice(0, 200),
    );
    const refused = action.positions.findIndex((each) => debitOf(each) > 0 && reason.includes(aboveDayLimit(each.bic)));
    // Each submission goes to another validator, and one alone may lie.
    if (refused >= 0 && reason === previous) {
      state.refusedNets.set(refused, action.positions[refused]!.generation);
      return leaveOut(state, proposal, refused, "day-limit");
    }
    if (sent === 0) state.log.info({ cycle: action.cycle }, "cycle-submitted");
    await state.until(() => isOutdated(state, proposal), resubmitMs);
  }
}

/** Leaves out the members that do not sign in time, unless nothing could settle without them. */
async function settleCoSigned(state: AgentState, proposal: Proposal): Promise<void> {
  const { view, signatures } = proposal;
  const { cycle } = proposal.cycle;
  const canProve = state.proverFor(view) !== undefined;
  const missing = () => missingSigners(proposal);
  state.proposal = proposal;
  state.notify();
  state.log.info({ cycle, entries: sumOf(proposal.segments, "entries") }, "cycle-proposed");
  do {
    await state.until(
      () => missing().length === 0 || isOutdated(state, proposal) || (canProve && missing().some(state.isSilent)),
      coSignMs(state, proposal),
    );
    if (isOutdated(state, proposal)) return;
    if (missing().length === 0)
      return submit(state, proposal, { signatures: view.banks.map((_, member) => signatures.get(member) ?? null) });
    state.log.warn({ cycle, missing: missing().map((member) => view.group.members[member]!.bic) }, "cycle-unsigned");
  } while (!canProve && !view.banks.some((_, member) => paysOthers(state.accepted(state.view!, member), missing())));
  for (const member of missing()) leaveOut(state, proposal, member, "unsigned");
}

async function settleProven(state: AgentState, proposal: Proposal, prover: Prover): Promise<void> {
  const { view } = proposal;
  const waiting = sumOf(
    view.banks.flatMap((_, member) => state.accepted(view, member)),
    "entries",
  );
  const bodies = proposal.segments.map(state.store.body);
  const entries = bodies.flatMap(entriesOf);
  state.log.info({ cycle: proposal.cycle.cycle, entries: entries.length }, "cycle-proving");
  const outcome = await prover.prove(statementOf(view.group, proposal.cycle), entries, state.signal);
  if (outcome.kind !== "proven") throw new Error(`the prover failed: ${outcome.reason}`);
  const signatures = view.banks.map((_, member) => {
    const last = bodies.findLast(({ debtor }) => debtor === member);
    return last ? { expiresAt: Number(last.expiresAt), signature: base64(last.headSignature) } : null;
  });
  await submit(state, proposal, { signatures, proof: base64(outcome.proof) });
  // What did not fit the circuit has already waited for its cut-off.
  if (waiting > prover.slots) state.isCutOffRequested = true;
}

async function settleNext(state: AgentState, view: GroupView): Promise<void> {
  const { requireProof } = view.group;
  const absent = state.exclusions.list("absent");
  const lacksSigner = activeMembers(view).some((member) => absent.includes(member) || state.isSilent(member));
  const prover = requireProof || lacksSigner ? state.proverFor(view) : undefined;
  if (requireProof && !prover) throw new Error("the group requires proofs, and the agent lacks its proving key");
  const proposal = await cutOff(state, view, prover);
  if (!proposal) return;
  if (!isOutdated(state, proposal))
    await (prover ? settleProven(state, proposal, prover) : settleCoSigned(state, proposal));
  leaveOutVoiders(state, proposal);
}

/** Runs until the agent stops. */
export async function runCycles(state: AgentState): Promise<void> {
  for (;;) {
    await state.until(() => state.isCutOffRequested, 1_000 * state.config.cycleSeconds);
    await state.until(() => state.isFollowing, Number.POSITIVE_INFINITY);
    if (state.signal.aborted) return;
    state.isCutOffRequested = false;
    await settleNext(state, state.view!).catch(({ message }: Error) =>
      state.log.error({ error: message }, "cycle-failed"),
    );
    state.proposal = undefined;
    state.notify();
  }
}
