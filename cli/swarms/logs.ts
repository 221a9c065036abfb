/** `swarm logs SEAT|POD` */

import { pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { pathOf, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerName } from "../../operator/objects/containers.ts";
import { extensionLabels } from "../../operator/objects/names.ts";
import { type Failed, failed, failureOf } from "../cluster/api-error-messages.ts";
import { getObject, listObjects, noSignal, requestTimeoutMs } from "../cluster/api-reads.ts";
import { instanceLabel, seatLabel } from "../cluster/pods.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { LogLine } from "./json-output-schemas.ts";
import { identityOf } from "./lifecycle.ts";

export interface LogsOptions {
  readonly follow: boolean;
  readonly previous: boolean;
  /** Number of lines from the end; all when absent. */
  readonly tail?: number;
}

/** Long, because a quiet validator may log nothing for hours. */
const followIdleMs = 12 * 3_600_000;

/** Copies a pod's log to the output, line by line. */
export async function showLogs(
  cluster: ClusterAccess,
  target: string,
  options: LogsOptions,
  output: Output,
): Promise<ExitCode> {
  const found = await findPod(cluster, target, output);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  const pod = found.object.metadata.name;
  const answer = await cluster.api.stream({
    method: "GET",
    path: pathOf(pods, cluster.namespace, pod, "log"),
    query: {
      container: mainContainerName(found.object) || undefined,
      follow: options.follow || undefined,
      previous: options.previous || undefined,
      tailLines: options.tail,
    },
    signal: noSignal,
    deadlineMs: requestTimeoutMs,
    idleMs: options.follow ? followIdleMs : requestTimeoutMs,
  });
  const refused = (failure: Parameters<typeof failureOf>[1]) => {
    const why = failureOf(cluster, failure, `log of pod ${pod}`);
    // 400 means that the container has not started, or that there was none before it.
    return output.fail(failure.status === 400 ? exitCodes.failed : why.code, why.reason);
  };
  if (answer.kind === "failed") return refused(answer.failure);
  for await (const item of answer.items) {
    if (item.kind === "line")
      if (output.json) writeJson(output, { pod, line: item.text } satisfies LogLine);
      else output.line(item.text);
    else if (item.kind === "failed") return refused(item.failure);
  }
  return exitCodes.ok;
}

/**
 * The pod of that name, the pod that holds the seat, or that of the export or agent's group. A release that is being
 * proven has a newer pod for the seat, without a vote.
 */
async function findPod(
  cluster: ClusterAccess,
  target: string,
  output: Output,
): Promise<{ readonly kind: "got"; readonly object: StoredObject } | Failed> {
  const named = await getObject(cluster, pods, target, `pod ${target}`);
  if (named.kind === "got" || named.code !== exitCodes.notFound) return named;
  const listed = await listObjects(cluster, pods, instanceLabel);
  if (listed.kind === "failed") return listed;
  const seatOf = ({ metadata }: StoredObject) => metadata.labels?.[seatLabel] ?? "";
  const generationOf = ({ metadata }: StoredObject) => Number(metadata.labels?.["validatorswarm.io/generation"] ?? "0");
  const terminating = ({ metadata }: StoredObject) => Number(metadata.deletionTimestamp !== undefined);
  const own = listed.objects.filter((pod) => seatOf(pod) === target);
  const holder = own.length > 1 ? await holderOf(cluster, target) : undefined;
  const notHolder = ({ metadata }: StoredObject) => Number(metadata.name !== holder);
  const [best, ...others] = own.toSorted(
    (a, b) => notHolder(a) - notHolder(b) || terminating(a) - terminating(b) || generationOf(b) - generationOf(a),
  );
  if (best) {
    const names = others.map(({ metadata }) => metadata.name).join(", ");
    if (names !== "")
      output.error(`This is the log of ${best.metadata.name}. For that of another pod of the seat, name it: ${names}.`);
    return { kind: "got", object: best };
  }
  const ofExtension = listed.objects.findLast(({ metadata }) =>
    extensionLabels.some((label) => metadata.labels?.[label] === target),
  );
  if (ofExtension) return { kind: "got", object: ofExtension };
  const seats = [...new Set(listed.objects.map(seatOf))].filter((seat) => seat !== "");
  return failed(
    exitCodes.notFound,
    `There is no seat or pod ${target} in namespace ${cluster.namespace} of ${cluster.name}.${seats.length > 0 ? ` Seats: ${seats.join(", ")}.` : ""}`,
  );
}

/** The identity that holds the seat by its swarm's status; undefined when that cannot be read. */
async function holderOf(cluster: ClusterAccess, seat: string): Promise<string | undefined> {
  const swarms = await listObjects(cluster, validatorSwarms);
  if (swarms.kind === "failed") return undefined;
  return swarms.objects.map((swarm) => identityOf(swarm, seat)).find((identity) => identity !== undefined);
}
