/** `swarm apply -f FILE…`: server-side apply of swarms and of the objects that name one. */
import { isDeepStrictEqual } from "node:util";
import { type Change, classifyChange } from "../../operator/api/spec-change-effects.ts";
import type { Problem } from "../../operator/api/validation-errors.ts";
import { checkValidatorSwarm, type ValidatorSwarmSpec } from "../../operator/api/validator-swarm.ts";
import { isRecord, type JsonRecord, pathOf, readObject } from "../../operator/kube/object-types-and-accessors.ts";
import { classifyFailure, type FieldConflict } from "../../operator/kube/writer.ts";
import { fieldManager } from "../client/apply-manifest.ts";
import { failureOf } from "../cluster/api-error-messages.ts";
import { sendRequest } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, red, yellow } from "../output/terminal-formatting.ts";
import type { ApplyResult } from "./json-output-schemas.ts";
import { type Manifest, readManifests } from "./read-manifest-files.ts";

export interface ApplyOptions {
  readonly filename: readonly string[];
  readonly dryRun: boolean;
  readonly forceConflicts: boolean;
}

/** Checks all documents first and sends nothing if one is invalid. Otherwise sends all of them, even when one fails. */
export async function applyManifests(
  cluster: ClusterAccess,
  options: ApplyOptions,
  output: Output,
  { manifests, invalid } = readManifests(options.filename, cluster.namespace),
): Promise<ExitCode> {
  const outcomes: readonly Outcome[] =
    invalid.length > 0
      ? invalid.map(({ file, name, problems }) => {
          const [kind = "", objectName = ""] = name.split("/");
          const subject = { file, kind, namespace: cluster.namespace, name: objectName };
          return { code: exitCodes.usage, result: { ...subject, result: "invalid", ...noDetails, problems } };
        })
      : await Array.fromAsync(manifests, (manifest) => applyOne(cluster, manifest, options));
  if (output.json) writeJson(output, { dryRun: options.dryRun, results: outcomes.map(({ result }) => result) });
  else for (const { result } of outcomes) printResult(result, options.dryRun, output);
  return outcomes.find(({ code }) => code !== exitCodes.ok)?.code ?? exitCodes.ok;
}

interface Outcome {
  readonly code: ExitCode;
  readonly result: ApplyResult;
}

const noDetails = { changes: [], problems: [], conflicts: [], message: "" };

/** Sends one object. */
export async function applyOne(
  cluster: ClusterAccess,
  { file, kind, object }: Manifest,
  { dryRun, forceConflicts: force }: Omit<ApplyOptions, "filename">,
): Promise<Outcome> {
  const { name, namespace = cluster.namespace } = object.metadata;
  const outcome = (code: ExitCode, result: ApplyResult["result"], rest: Partial<ApplyResult> = {}): Outcome => ({
    code,
    result: { file, kind: kind.kind, namespace, name, result, ...noDetails, ...rest },
  });
  const answer = await sendRequest(cluster, { method: "GET", path: pathOf(kind, namespace, name) });
  const before = answer.kind === "ok" ? readObject(kind, answer.body) : undefined;
  if (answer.kind === "failed" && answer.failure.status !== 404) {
    const { code, reason } = failureOf(cluster, answer.failure, name);
    return outcome(code, "failed", { message: reason });
  }
  if (before?.metadata.deletionTimestamp !== undefined)
    return outcome(exitCodes.refused, "refused", {
      message: `${name} is being deleted. Apply it again once swarm status no longer shows it.`,
    });

  const sent = await sendRequest(cluster, {
    method: "PATCH",
    path: pathOf(kind, namespace, name),
    query: { fieldManager, fieldValidation: "Strict", force: force || undefined, dryRun: dryRun ? "All" : undefined },
    body: { type: "application/apply-patch+yaml", value: object },
  });
  if (sent.kind === "ok") {
    if (!before) return outcome(exitCodes.ok, "created");
    if (isUnchanged(before, sent.body)) return outcome(exitCodes.ok, "unchanged");
    return outcome(exitCodes.ok, "configured", { changes: changesOf(before, sent.body) });
  }
  const refused = classifyFailure(sent.failure);
  switch (refused.kind) {
    case "conflict": {
      const { conflict, message } = refused;
      return outcome(exitCodes.refused, "conflict", {
        conflicts: conflict.kind === "fields" ? conflict.fields : [],
        message: conflict.kind === "fields" ? explainConflicts(conflict.fields) : message,
      });
    }
    case "invalid": {
      const problems = refused.causes.filter(({ message }) => message !== "");
      return outcome(exitCodes.usage, "invalid", {
        problems: problems.length > 0 ? problems : [{ field: "", message: refused.message }],
      });
    }
    case "forbidden":
    case "gone":
    case "unavailable": {
      const { code, reason } = failureOf(cluster, sent.failure, `swarm ${name}`);
      const namespaceMissing = refused.kind === "gone" && /\bnamespaces? ".*" not found/.test(refused.message);
      const mayHaveApplied = refused.kind === "unavailable" && sent.failure.kind !== "unreachable";
      const message = namespaceMissing
        ? `There is no namespace ${namespace} at ${cluster.name}. Create it first, or choose another with --namespace NAME.`
        : `${reason}${mayHaveApplied ? " It may have been applied nevertheless: apply it again." : ""}`;
      return outcome(code, refused.kind === "forbidden" ? "refused" : "failed", { message });
    }
  }
}

/** Compares only the fields that the author sets: labels, annotations and spec. */
function isUnchanged(before: JsonRecord, after: JsonRecord): boolean {
  const desiredState = ({ metadata, ["spec"]: spec }: JsonRecord) => {
    const { labels = {}, annotations = {} } = isRecord(metadata) ? metadata : {};
    return { labels, annotations, spec };
  };
  return isDeepStrictEqual(desiredState(before), desiredState(after));
}

/** The fields of a swarm's spec that differ, each with what its change requires. */
function changesOf(before: JsonRecord, after: JsonRecord): readonly Change[] {
  const old = specOf(before);
  const now = specOf(after);
  return old && now ? classifyChange(old, now) : [];
}

function specOf(object: JsonRecord): ValidatorSwarmSpec | undefined {
  const checked = checkValidatorSwarm(object);
  return checked.kind === "ok" ? checked.swarm.spec : undefined;
}

function explainConflicts(fields: readonly FieldConflict[]): string {
  const scaled = fields.some(({ field }) => field === ".spec.replicas");
  return [
    "Another field manager has set these fields to other values.",
    scaled
      ? "The number of replicas was set by scaling: leave spec.replicas out of the file to keep it."
      : "Leave them out of the file to keep their values.",
    "--force-conflicts overwrites them.",
  ].join(" ");
}

const resultColors: Readonly<Record<ApplyResult["result"], (text: string) => string>> = {
  created: green,
  configured: green,
  unchanged: dim,
  invalid: red,
  conflict: yellow,
  refused: red,
  failed: red,
};

function printResult({ file, kind, name, result, ...rest }: ApplyResult, dryRun: boolean, output: Output): void {
  const { changes, problems, conflicts, message } = rest;
  const good = result === "created" || result === "configured" || result === "unchanged";
  const line = good ? output.line : output.error;
  const label = kind === "" ? file : `${kind.toLowerCase()}/${name}`;
  line(
    `${bold(label)} ${resultColors[result](result)}${good ? (dryRun ? " (dry run: nothing was changed)" : "") : `  ${file}`}`,
  );
  for (const each of changes) line(`  ${each.field}  ${dim(`${each.class}: ${each.reason}`)}`);
  for (const each of problems) line(`  ${problemText(each)}`);
  for (const each of conflicts) line(`  ${each.field}: managed by ${each.manager}`);
  if (message !== "") line(`  ${message}`);
}

const problemText = ({ field, message }: Problem) => (field === "" ? message : `${field}: ${message}`);
