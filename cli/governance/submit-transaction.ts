/** Hands a signed transaction to the swarm's operator, and reports the chain's answer. */

import { randomUUID } from "node:crypto";
import {
  formatSubmissions,
  maxSubmissions,
  parseSubmissions,
  type Submission,
} from "../../operator/api/governance-status.ts";
import { type GovernanceStatus, readStatus, type ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { arrayAt, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { governanceAnnotation } from "../../operator/objects/names.ts";
import { isUrgent } from "../../protocol/consensus/governance/transaction-header.ts";
import { type Digest, digest } from "../../protocol/consensus/types.ts";
import { parseTransaction, shortId, transactionHash } from "../../protocol/ledger/state/governance/transaction.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { readMembers } from "../cluster/recorded-members.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, green, red } from "../output/terminal-formatting.ts";
import { isFailed, sendOrder, swarmReader } from "../swarms/lifecycle.ts";
import { waitForSwarm } from "../swarms/wait-helpers.ts";
import type { GovernResult } from "./json-output-schemas.ts";

/** A swarm's chain, as its status shows it. */
export interface Chain {
  readonly kind: "chain";
  readonly chainId: Digest;
  readonly epoch: number;
  readonly governance: GovernanceStatus;
  readonly keyApproval?: ValidatorSwarmStatus["keyApproval"];
}

function statusOf(swarm: StoredObject | undefined) {
  const read = readStatus(swarm?.["status"]);
  return read.kind === "ok" ? read.status : undefined;
}

/** Gateways may serve a moment before the operator has read the chain, ms. */
const STATUS_WAIT_MS = 20_000;

/** `fallback` is used if the operator does not know the governance set: it reaches no validator. */
export async function readChain(
  cluster: ClusterAccess,
  name: string,
  output: Output,
  fallback?: GovernanceStatus,
): Promise<Chain | Failed> {
  const found = await swarmReader(cluster, name)();
  if (isFailed(found)) return found;
  function chainOf(swarm: StoredObject | undefined): (() => Promise<Chain>) | undefined {
    const { chainId, epoch = 0, governance = fallback, keyApproval, stateVersion } = statusOf(swarm) ?? {};
    if (!chainId || !governance) return undefined;
    const chain = { kind: "chain", chainId: digest(chainId), epoch, keyApproval } as const;
    return async () => ({
      ...chain,
      governance: { ...governance, ...(await readMembers(cluster, name, stateVersion)) },
    });
  }
  const known = chainOf(found);
  if (known) return known();
  output.error("Waiting until the operator has read the chain …");
  const waited = await waitForSwarm(cluster, name, STATUS_WAIT_MS, output, chainOf);
  if (waited.kind === "reached") return waited.value();
  return failed(exitCodes.refused, `The operator has not found out yet which keys govern swarm ${name}.`);
}

const queueOf = (swarm: StoredObject | undefined) =>
  parseSubmissions(swarm?.metadata.annotations?.[governanceAnnotation]);

const answerTo = (id: string, swarm: StoredObject | undefined) =>
  statusOf(swarm)?.governance?.transactions?.find((each) => each.id === id) ?? {
    outcome: "Pending" as const,
    message: "",
  };

/** An expelled site gets no further proof from the chain, not even of the approval that expelled it. */
function answerIfExpelled(name: string, bytes: Uint8Array, swarm: StoredObject | undefined) {
  if (!arrayAt(swarm?.["status"], "conditions").some((each) => textAt(each, "reason") === "Expelled")) return undefined;
  const parsed = parseTransaction(bytes);
  const message = `Site ${name} has left the chain.`;
  return parsed.kind === "ok" && parsed.value.action.kind === "expel-site" && parsed.value.action.site === name
    ? { outcome: "Granted" as const, message }
    : { outcome: "Pending" as const, message: `${message} Ask a member for the outcome.` };
}

/** Appends to the transactions that still wait. The patch is conditional, so it overwrites no other submitter's. */
function enqueue(cluster: ClusterAccess, name: string, submission: Submission) {
  return sendOrder(cluster, swarmReader(cluster, name), (swarm) => {
    const waiting = queueOf(swarm).filter(({ id }) => answerTo(id, swarm).outcome === "Pending");
    // A suspension or revocation takes the place of the newest routine transaction, whose submitter is told.
    const routine = waiting.findLastIndex(({ bytes }) => !isUrgent(bytes));
    if (waiting.length >= maxSubmissions && isUrgent(submission.bytes) && routine >= 0) waiting.splice(routine, 1);
    if (waiting.length >= maxSubmissions)
      return failed(
        exitCodes.refused,
        `${maxSubmissions} transactions still wait for the chain. Try again later, or drop them: kubectl annotate vsw ${name} ${governanceAnnotation}-`,
      );
    const annotations = { [governanceAnnotation]: formatSubmissions([...waiting, submission]) };
    return { kind: "order", value: { metadata: { annotations } }, subject: submission.id, sentence: "" };
  });
}

export async function submitTransaction(
  cluster: ClusterAccess,
  name: string,
  bytes: Uint8Array,
  seconds: number,
  output: Output,
): Promise<ExitCode> {
  const id = randomUUID();
  const sent = await enqueue(cluster, name, { id, bytes });
  if (sent.kind === "failed") return output.fail(sent.code, sent.reason);
  const followed = await waitForSwarm(cluster, name, seconds * 1_000, output, (swarm) => {
    const answer = answerTo(id, swarm);
    if (answer.outcome !== "Pending") return answer;
    const message = "The transaction was removed from the swarm before the chain answered. It may still be executed.";
    return queueOf(swarm).some((each) => each.id === id)
      ? answerIfExpelled(name, bytes, swarm)
      : { ...answer, message };
  });
  const { outcome, message } = followed.kind === "timeout" ? answerTo(id, followed.last) : followed.value;
  const parsed = parseTransaction(bytes);
  const proposal = parsed.kind === "ok" && "id" in parsed.value ? parsed.value.id : "";
  const isGood = outcome === "Granted" || outcome === "Recorded";
  const transaction = Buffer.from(transactionHash(bytes)).toString("hex");
  if (output.json)
    writeJson(output, {
      name,
      namespace: cluster.namespace,
      transaction,
      proposal,
      outcome,
      message,
    } satisfies GovernResult);
  else if (outcome !== "Pending")
    output.line(
      `validatorswarm/${bold(name)}: ${(isGood ? green : red)(outcome.toLowerCase())}${message && `: ${message}`}`,
    );
  if (outcome === "Recorded")
    output.error(`Others approve with: swarm governance approve THEIR-SWARM ${shortId(proposal)} --sign KEY`);
  if (outcome !== "Pending") return isGood ? exitCodes.ok : exitCodes.refused;
  const late = `No answer within ${seconds} s; it may still come. ${message || "Is the operator running?"}`;
  return output.fail(exitCodes.timeout, followed.kind === "reached" ? message : late);
}
