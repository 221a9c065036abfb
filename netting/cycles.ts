/** Settles one cycle after another: with every member's signature if possible, otherwise with a proof. */
import { buildAgentTransaction } from "../protocol/ledger/governance/transaction.ts";
import type { SettleCycle } from "../protocol/netting/actions.ts";
import { statementOf } from "../protocol/netting/cycle-settlement.ts";
import { lastCycle } from "../protocol/netting/group.ts";
import { maxCycleEntries } from "../protocol/netting/journal.ts";
import { entriesOf, leavesOf } from "../protocol/netting/segment.ts";
import { sumOf } from "./admission.ts";
import type { GroupView } from "./chain.ts";
import { netSegments, selectSegments } from "./cut-off.ts";
import type { Prover } from "./prover-process.ts";
import { type AgentState, hasSigned, type Proposal } from "./state.ts";

/** Extra time for a member to download and verify a proposal. */
const coSignMsPerEntry = 2;
/** After an unsigned proposal the agent proves for this multiple of the time lost, so one member cannot throttle it. */
const provingFactor = 5;
const resubmitMs = 1_000;
const maxSubmissions = 30;

const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
const activeMembers = ({ group }: GroupView) => group.members.flatMap(({ retired }, member) => (retired ? [] : member));

/** What a cycle's validity depends on. Balances are left out, because within a generation only cycles lower them. */
const basisOf = ({ chainId, group, banks }: GroupView) =>
  JSON.stringify([
    chainId,
    lastCycle(group),
    group.agent.key,
    group.members.map(({ generation }) => generation),
    banks,
  ]);

const isOutdated = (state: AgentState, { view }: Proposal) =>
  state.signal.aborted || basisOf(state.view!) !== basisOf(view);

async function cutOff(state: AgentState, view: GroupView, capacity: number): Promise<Proposal | undefined> {
  const journals = view.banks.map(({ suspended }, member) => (suspended ? [] : state.accepted(view, member)));
  const segments = selectSegments(view.group, journals, capacity);
  if (segments.length === 0) return undefined;
  const netting = netSegments(view.group, segments, (segment) => leavesOf(state.store.body(segment)));
  return { view, segments, cycle: await state.schedule({ sender: "cycle" }, netting), signatures: new Map() };
}

/** Resubmits until the chain has moved on. Throws if it does not. */
async function submit(state: AgentState, proposal: Proposal, evidence: Pick<SettleCycle, "signatures" | "proof">) {
  const action: SettleCycle = { kind: "settle-cycle", ...proposal.cycle, ...evidence };
  // The builder signs synchronously and a device does not, so the first pass only yields the digest.
  let digest: Uint8Array = new Uint8Array(0);
  buildAgentTransaction(proposal.view.chainId, action, (bytes) => (digest = bytes));
  const signature = await state.sign(digest);
  const { bytes } = buildAgentTransaction(proposal.view.chainId, action, () => signature);
  let reason = "no block includes it";
  for (let sent = 0; !isOutdated(state, proposal); sent++) {
    if (sent === maxSubmissions) throw new Error(`cycle ${action.cycle} has not settled: ${reason}`);
    await state.chain.submit(bytes).catch((error: Error) => {
      reason = error.message.slice(0, 200);
    });
    if (sent === 0) state.log.info({ cycle: action.cycle }, "cycle-submitted");
    await state.until(() => isOutdated(state, proposal), resubmitMs);
  }
}

/** Returns false if a member did not sign in time. Without a prover, it waits as long as the proposal is valid. */
async function settleCoSigned(state: AgentState, view: GroupView): Promise<boolean> {
  const proposal = await cutOff(state, view, maxCycleEntries);
  if (!proposal || isOutdated(state, proposal)) return true;
  const { cycle } = proposal.cycle;
  const entries = sumOf(proposal.segments, "entries");
  const missing = () => activeMembers(view).filter((member) => !hasSigned(proposal, member));
  const canProve = state.proverFor(view) !== undefined;
  state.proposal = proposal;
  state.notify();
  state.log.info({ cycle, entries }, "cycle-proposed");
  do {
    await state.until(
      () => missing().length === 0 || isOutdated(state, proposal) || (canProve && missing().some(state.isSilent)),
      1_000 * state.config.coSignSeconds + coSignMsPerEntry * entries,
    );
    if (isOutdated(state, proposal)) return true;
    if (missing().length === 0) {
      await submit(state, proposal, {
        signatures: view.banks.map((_, member) => proposal.signatures.get(member) ?? null),
      });
      return true;
    }
    state.log.warn({ cycle, missing: missing().map((member) => view.group.members[member]!.bic) }, "cycle-unsigned");
  } while (!canProve);
  return false;
}

async function settleProven(state: AgentState, view: GroupView, prover: Prover): Promise<void> {
  const proposal = await cutOff(state, view, prover.slots);
  if (!proposal) return;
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

/** Runs until the agent stops. */
export async function runCycles(state: AgentState): Promise<void> {
  let proveUntil = 0;

  async function settleNext(view: GroupView): Promise<void> {
    const prover = state.proverFor(view);
    const { requireProof } = view.group;
    if (requireProof && !prover) throw new Error("the group requires proofs, and the agent lacks its proving key");
    const began = performance.now();
    if (prover && (requireProof || began < proveUntil || activeMembers(view).some(state.isSilent)))
      return settleProven(state, view, prover);
    if (await settleCoSigned(state, view)) return;
    proveUntil = performance.now() + provingFactor * (performance.now() - began);
    state.isCutOffRequested = true;
  }

  for (;;) {
    await state.until(() => state.isCutOffRequested, 1_000 * state.config.cycleSeconds);
    await state.until(() => state.isFollowing, Number.POSITIVE_INFINITY);
    if (state.signal.aborted) return;
    state.isCutOffRequested = false;
    await settleNext(state.view!).catch(({ message }: Error) => state.log.error({ error: message }, "cycle-failed"));
    state.proposal = undefined;
    state.notify();
  }
}
