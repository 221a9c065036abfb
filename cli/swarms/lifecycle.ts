/** `swarm replace`, `hibernate`, `wake`, `rollout restart`, `chain confirm-date`: one merge patch on a swarm each. */

import { parseIsoTime } from "../../lib/iso-time.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  pathOf,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { dateAnnotation, replaceAnnotation, replacedOf, restartAnnotation } from "../../operator/objects/names.ts";
import { isCoveredBy } from "../../protocol/consensus/time-gap.ts";
import { fieldManager } from "../client/apply-manifest.ts";
import { type Failed, failed, failureOf } from "../cluster/api-error-messages.ts";
import { getObject, listObjects, sendRequest } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold } from "../output/terminal-formatting.ts";
import type { OrderResult } from "./json-output-schemas.ts";

/** Ends every pod of the swarm and keeps every volume, or starts the pods again. */
export async function setHibernation(
  cluster: ClusterAccess,
  name: string,
  order: "hibernate" | "wake",
  output: Output,
): Promise<ExitCode> {
  const hibernate = order === "hibernate";
  const sent = await sendOrder(cluster, swarmReader(cluster, name), () => ({
    kind: "order",
    value: { spec: { hibernate }, ...(!hibernate && confirmationOfNow()) },
    subject: name,
    sentence: hibernate ? "hibernates: its pods stop, and its volumes are kept" : "starts again on its volumes",
  }));
  return printResult(order, sent, output);
}

/** This machine's clock is a second opinion, because the cluster's machines may share a wrong one. */
const confirmationOfNow = () => ({ metadata: { annotations: { [dateAnnotation]: new Date().toISOString() } } });

/** Lets block time cross a long gap. `date`: today's, as the user typed it. */
export async function confirmDate(
  cluster: ClusterAccess,
  name: string,
  date: string,
  output: Output,
): Promise<ExitCode> {
  const time = parseIsoTime(date);
  if (time === undefined) return output.fail(exitCodes.usage, `${date} is not a date such as 2027-03-01.`);
  if (!isCoveredBy(time, Date.now()))
    return output.fail(
      exitCodes.refused,
      `Only today's date in UTC can be confirmed, and this machine's clock shows ${new Date().toISOString()}.`,
    );
  const sent = await sendOrder(cluster, swarmReader(cluster, name), () => ({
    kind: "order",
    value: confirmationOfNow(),
    subject: name,
    sentence: `confirms ${date} to its validators, if their clocks agree`,
  }));
  return printResult("confirm-date", sent, output);
}

/** Restarts the swarm's validators, as `kubectl rollout restart` does with a Deployment's pods. */
export async function requestRestart(cluster: ClusterAccess, name: string, output: Output): Promise<ExitCode> {
  const sent = await sendOrder(cluster, swarmReader(cluster, name), () => ({
    kind: "order",
    value: { metadata: { annotations: { [restartAnnotation]: new Date().toISOString() } } },
    subject: name,
    sentence: "restarts its validators, a few at a time",
  }));
  return printResult("restart", sent, output);
}

/**
 * Asks for a new identity for the seat: it gets new keys, catches up, and takes the seat over on chain. `seat` may also
 * name the identity that is to take a seat, but never does.
 */
export async function requestReplacement(cluster: ClusterAccess, seat: string, output: Output): Promise<ExitCode> {
  const swarmWithSeat = async () => {
    const listed = await listObjects(cluster, validatorSwarms);
    if (listed.kind === "failed") return listed;
    return (
      listed.objects.find((each) => identityOf(each, seat) !== undefined || successorsIn(each).includes(seat)) ??
      failed(exitCodes.notFound, `No swarm in namespace ${cluster.namespace} has a seat ${seat}.`)
    );
  };
  const sent = await sendOrder(cluster, swarmWithSeat, (found) => {
    const successors = successorsIn(found);
    const identity = successors.includes(seat) ? seat : (identityOf(found, seat) ?? "");
    if (identity === "") {
      const next = successors.find((each) => each.startsWith(`${seat}-g`));
      const hint = next === undefined ? "" : ` ${next} gets it once it has caught up; to replace that one, name it.`;
      return failed(exitCodes.refused, `Seat ${seat} has no validator that could be replaced.${hint}`);
    }
    const current = new Set([...seatsOf(found).map((each) => textAt(each, "identity")), ...successors]);
    const wanted = new Set([...replacedOf(found).filter((each) => current.has(each)), identity]);
    return {
      kind: "order",
      value: { metadata: { annotations: { [replaceAnnotation]: [...wanted].join(",") } } },
      subject: identity,
      sentence: `${identity} is replaced by a new validator, with new keys and a new volume`,
    };
  });
  return printResult("replace", sent, output);
}

const seatsOf = ({ status }: StoredObject & { readonly status?: unknown }) => arrayAt(status, "seats");

/** Each seat's newest identity, where it does not hold the seat yet. */
const successorsIn = (swarm: StoredObject) => seatsOf(swarm).flatMap((seat) => textAt(seat, "successor") || []);

/** The seat's identity; empty when it has none, undefined when there is no such seat. */
export function identityOf(swarm: StoredObject, seat: string): string | undefined {
  const found = seatsOf(swarm).find((each) => textAt(each, "name") === seat);
  return found === undefined ? undefined : textAt(found, "identity");
}

/** Returns a function that reads the swarm. */
export const swarmReader = (cluster: ClusterAccess, name: string) => async (): Promise<StoredObject | Failed> => {
  const got = await getObject(cluster, validatorSwarms, name, `swarm ${name}`);
  return got.kind === "failed" ? got : got.object;
};

interface Order {
  readonly kind: "order";
  /** Merge patch for the object. */
  readonly value: JsonRecord;
  /** Name of the identity or swarm that the order is about. */
  readonly subject: string;
  readonly sentence: string;
}

interface SentOrder {
  readonly kind: "sent";
  readonly about: Omit<OrderResult, "order">;
  readonly sentence: string;
}

/** Enough attempts although the operator changes the object's status in between. */
const maxAttempts = 10;

/** Patches exactly the version that was read, and reads again when the object has changed since. */
export async function sendOrder(
  cluster: ClusterAccess,
  readSwarm: () => Promise<StoredObject | Failed>,
  decide: (swarm: StoredObject) => Order | Failed,
): Promise<SentOrder | Failed> {
  for (let attempt = 1; ; attempt += 1) {
    const found = await readSwarm();
    if (isFailed(found)) return found;
    const { name, resourceVersion, deletionTimestamp } = found.metadata;
    if (deletionTimestamp !== undefined) return failed(exitCodes.refused, `Swarm ${name} is being deleted.`);
    const decided = decide(found);
    if (decided.kind === "failed") return decided;
    const { value, subject, sentence } = decided;
    const { metadata } = value;
    const answer = await sendRequest(cluster, {
      method: "PATCH",
      path: pathOf(validatorSwarms, cluster.namespace, name),
      query: { fieldManager },
      body: {
        type: "application/merge-patch+json",
        value: { ...value, metadata: { ...(isRecord(metadata) ? metadata : {}), resourceVersion } },
      },
    });
    if (answer.kind !== "failed")
      return { kind: "sent", about: { name, namespace: cluster.namespace, subject }, sentence };
    if (answer.failure.status !== 409) return failureOf(cluster, answer.failure, `swarm ${name}`);
    if (attempt === maxAttempts) return failed(exitCodes.refused, `Others keep changing swarm ${name}. Try again.`);
  }
}

function printResult(order: OrderResult["order"], sent: SentOrder | Failed, output: Output): ExitCode {
  if (sent.kind === "failed") return output.fail(sent.code, sent.reason);
  if (output.json) writeJson(output, { ...sent.about, order } satisfies OrderResult);
  else output.line(formatSentOrder(sent));
  return exitCodes.ok;
}

export const formatSentOrder = ({ about, sentence }: SentOrder): string =>
  `validatorswarm/${bold(about.name)}: ${sentence}`;

export const isFailed = (found: StoredObject | Failed): found is Failed =>
  found["kind"] === "failed" && "reason" in found;
