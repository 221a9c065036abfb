/** What the commands that change links share: one time limit, waiting with progress, and governance. */
import { isDeepStrictEqual } from "node:util";
import { sleep } from "../../lib/async/sleep.ts";
import { tryParseJson } from "../../lib/json.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { maxAnchorLeadMs } from "../../protocol/ledger/links/governance.ts";
import { type Action, proposalSchema } from "../../protocol/ledger/state/governance/action.ts";
import type { LinkAction } from "../../protocol/ledger/state/governance/link-actions.ts";
import { maxProposalLifetimeMs } from "../../protocol/ledger/state/governance/memory.ts";
import { proposalId, shortId } from "../../protocol/ledger/state/governance/transaction.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { getObject, noSignal } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ApproveOptions, proposeAction, showProposals } from "../governance/proposals.ts";
import { readChain } from "../governance/submit-transaction.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { ChainView } from "./findings.ts";
import { ChainReader } from "./read-chains.ts";

export interface StepOptions extends ApproveOptions {
  readonly export?: boolean;
}

export interface Steps {
  readonly cluster: ClusterAccess;
  readonly reader: ChainReader;
  /** Writes everything as progress. */
  readonly output: Output;
  readonly sign: readonly string[] | undefined;
  /** Takes the next proposal, for governors whose keys are offline. */
  readonly exportTo: Output | undefined;
  /** Of `performance.now()`. */
  readonly deadline: number;
}

export const done = { kind: "done" } as const;
export type Outcome = typeof done | Failed;
export const waiting = (what: string) => ({ kind: "waiting", what }) as const;

const pollMs = 1_000;
const again = "Run the same command again to continue.";

/** Runs a command's steps, and prints `result` if they succeed. */
export async function runSteps(
  cluster: ClusterAccess,
  { sign, timeout, export: isExported }: StepOptions,
  output: Output,
  result: string,
  run: (steps: Steps) => Promise<Outcome>,
): Promise<ExitCode> {
  using reader = new ChainReader(cluster);
  const progress = { ...output, json: false, line: output.error };
  const deadline = performance.now() + 1_000 * timeout;
  const outcome = await run({
    cluster,
    reader,
    output: progress,
    sign,
    exportTo: isExported ? output : undefined,
    deadline,
  });
  // Standard output is left to the proposal.
  const told = isExported ? progress : output;
  if (outcome.kind === "failed") return told.fail(outcome.code, outcome.reason);
  if (told.json) writeJson(output, { result });
  else told.line(result);
  return exitCodes.ok;
}

/** Polls until `check` has a result. What is missing or does not answer is waited for too; other failures end it. */
export async function until<Result extends { readonly kind: string }>(
  { output, deadline }: Steps,
  check: () => Promise<Result | ReturnType<typeof waiting> | Failed>,
): Promise<Exclude<Result, { kind: "waiting" }> | Failed> {
  for (let said = ""; ; await sleep(pollMs, noSignal)) {
    const found = await check();
    const isTransient = "code" in found && (found.code === exitCodes.unreachable || found.code === exitCodes.notFound);
    const line = "what" in found ? `Waiting for ${found.what}.` : isTransient ? `Waiting: ${found.reason}` : "";
    if (line === "") return found as Exclude<Result, { kind: "waiting" }> | Failed;
    if (performance.now() >= deadline) return failed(exitCodes.timeout, `The time is up. ${line} ${again}`);
    if (line !== said) output.error(line);
    said = line;
  }
}

/** Returns the action as JSON has it, which leaves out the fields that are undefined. */
function withoutAnchorTime(action: Action | LinkAction): unknown {
  const hasAnchor = action.kind === "set-link" && action.peer;
  return JSON.parse(JSON.stringify(hasAnchor ? { ...action, peer: { ...action.peer, time: undefined } } : action));
}

const anchorTimeOf = (action: Action) => (action.kind === "set-link" ? (action.peer?.time ?? 0) : 0);

/**
 * Two proposals of one link differ in the time of their anchors. One that is older than a proposal can be, or dated
 * ahead, is not adopted. Otherwise a single governor could have the others approve an anchor that is of no use.
 */
export const doesTheSame = (open: Action, wanted: LinkAction, now = Date.now()): boolean =>
  isDeepStrictEqual(withoutAnchorTime(open), withoutAnchorTime(wanted)) &&
  anchorTimeOf(open) >= anchorTimeOf(wanted) - maxProposalLifetimeMs &&
  anchorTimeOf(open) <= now + maxAnchorLeadMs;

/** Proposes the action unless it is proposed already, and waits until the chain shows it. */
export async function govern(
  steps: Steps,
  { name, swarm }: ChainView,
  action: LinkAction,
  isDone: (chain: ChainView) => boolean,
): Promise<Outcome> {
  const { cluster, reader, output, sign, exportTo, deadline } = steps;
  const chain = await readChain(cluster, swarm, output);
  if (chain.kind === "failed") return chain;
  const { threshold, proposals = [] } = chain.governance;
  const open = proposals.find(({ id, document = "" }) => {
    const proposal = proposalSchema.safeParse(tryParseJson(document)).data;
    if (!proposal || proposalId(chain.chainId, proposal) !== id) return false;
    return doesTheSame(proposal.action, action);
  });
  if (exportTo) {
    // Approvals add up only if they are of the same proposal.
    const code = open
      ? await showProposals(cluster, swarm, open.id, { export: true }, exportTo)
      : await proposeAction(cluster, swarm, action, { timeout: 0, export: true }, exportTo);
    if (code !== exitCodes.ok) return failed(code, "No proposal was printed.");
    const approvals = `which has ${open?.approvals.length ?? 0} of ${threshold} approvals`;
    const advice = `Approve it with swarm governance approve -f, and send that with swarm governance relay ${swarm}.`;
    return failed(exitCodes.timeout, `Swarm ${swarm} needs this proposal, ${approvals}. ${advice} ${again}`);
  }
  if (open) {
    output.error(`This is proposed already, and has ${open.approvals.length} of ${threshold} approvals.`);
    output.error(`Other governors approve with: swarm governance approve ${swarm} ${shortId(open.id)} --sign KEY`);
  } else {
    const timeout = Math.max(1, Math.ceil((deadline - performance.now()) / 1_000));
    const code = await proposeAction(cluster, swarm, action, { ...(sign && { sign }), timeout, export: false }, output);
    const advice = code === exitCodes.timeout || code === exitCodes.unreachable ? ` ${again}` : "";
    if (code !== exitCodes.ok) return failed(code, `Swarm ${swarm} has not executed ${action.kind}.${advice}`);
  }
  return until(steps, async () => {
    const now = await reader.chain(name, swarm);
    if (now.kind === "failed") return now;
    return isDone(now) ? done : waiting(`swarm ${swarm} to execute ${action.kind}`);
  });
}

/** Returns a swarm's spec with its defaults. */
export async function readSpec(cluster: ClusterAccess, swarm: string) {
  const got = await getObject(cluster, validatorSwarms, swarm, `swarm ${swarm}`);
  if (got.kind === "failed") return got;
  const checked = checkValidatorSwarm(got.object, true);
  if (checked.kind === "invalid") return failed(exitCodes.usage, `The spec of swarm ${swarm} is not valid.`);
  return { kind: "spec", spec: checked.swarm.spec } as const;
}
