/** `swarm delete NAME` */

import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { createWriter } from "../../operator/kube/writer.ts";
import { fieldManager } from "../client/apply-manifest.ts";
import { getObject, noSignal, requestTimeoutMs } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, red } from "../output/terminal-formatting.ts";
import type { DeleteResult } from "./json-output-schemas.ts";
import { waitForSwarm } from "./wait-helpers.ts";

export interface DeleteOptions {
  /** The user accepts that the volumes are deleted too. */
  readonly deleteVolumes: boolean;
  readonly wait: boolean;
  /** Seconds. */
  readonly timeout: number;
}

/** Deletes exactly the object that was read, by its uid. The swarm's spec decides whether its volumes are kept. */
export async function deleteSwarm(
  cluster: ClusterAccess,
  name: string,
  options: DeleteOptions,
  output: Output,
): Promise<ExitCode> {
  const got = await getObject(cluster, validatorSwarms, name, `swarm ${name}`);
  if (got.kind === "failed") return output.fail(got.code, got.reason);
  const { uid } = got.object.metadata;
  const spec = isRecord(got.object["spec"]) ? got.object["spec"] : {};
  const volumes = textAt(spec["storage"], "retainPolicy") === "Delete" ? "deleted" : "retained";
  if (volumes === "deleted" && !options.deleteVolumes) {
    output.error(
      `The volumes of ${name} are deleted with it (spec.storage.retainPolicy is Delete): its chain and its validators' keys are lost for good. If you want that, add --delete-volumes; otherwise set retainPolicy to Retain first.`,
    );
    return exitCodes.refused;
  }
  const writer = createWriter({ api: cluster.api, fieldManager, signal: noSignal, deadlineMs: requestTimeoutMs });
  const removed = await writer.remove(validatorSwarms, { name, namespace: cluster.namespace, uid });
  // "gone" is a success: another client deleted the swarm first.
  if (removed.kind !== "applied" && removed.kind !== "gone") {
    output.error(
      removed.kind === "conflict"
        ? `${name} was deleted and created again in the meantime. Check that you still want to delete it.`
        : removed.message,
    );
    return removed.kind === "unavailable" ? exitCodes.unreachable : exitCodes.refused;
  }
  const kept = volumes === "retained" ? "its volumes are kept" : red("its volumes are deleted too");
  const result = { name, namespace: cluster.namespace, volumes } as const;
  if (!output.json) output.line(`validatorswarm/${bold(name)} is being deleted; ${kept}`);
  if (!options.wait) return printResult({ ...result, outcome: "requested" }, output);
  const followed = await waitForSwarm(cluster, name, options.timeout * 1_000, output, (swarm) =>
    swarm?.metadata.uid === uid ? undefined : true,
  );
  if (followed.kind === "reached") return printResult({ ...result, outcome: "gone" }, output);
  printResult({ ...result, outcome: "timeout" }, output);
  output.error(`Not deleted within ${options.timeout} s. swarm explain ${name} says what blocks it.`);
  return exitCodes.timeout;
}

function printResult(result: DeleteResult, output: Output): ExitCode {
  if (output.json) writeJson(output, result);
  else if (result.outcome === "gone") output.line("gone");
  return exitCodes.ok;
}
