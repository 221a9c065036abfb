/** `swarm preflight [NAME | -f FILE…]`: lists all that a swarm lacks, before its chain is founded or afterwards. */
import { checkValidatorSwarm } from "../../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import type { KubeObject } from "../../../operator/kube/object-types-and-accessors.ts";
import type { Check } from "../../../operator/needs/check.ts";
import { stopSignal } from "../../client/stop-signal.ts";
import type { Failed } from "../../cluster/api-error-messages.ts";
import { findSwarm } from "../../cluster/find-swarm-endpoints.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import { type Output, writeJson } from "../../output/output.ts";
import { bold, dim, green, red, yellow } from "../../output/terminal-formatting.ts";
import { applyOne } from "../apply.ts";
import type { PreflightOutput } from "../json-output-schemas.ts";
import { type InvalidManifest, type Manifest, readManifests } from "../read-manifest-files.ts";
import { type CheckOptions, checkSwarm } from "./check-swarm.ts";

export interface PreflightOptions {
  readonly filename?: readonly string[];
  readonly operatorNamespace?: string;
  /** Seconds. */
  readonly timeout: number;
}

type Checked = PreflightOutput["objects"][number];

export async function runPreflight(
  cluster: ClusterAccess,
  named: string | undefined,
  { filename, operatorNamespace, timeout }: PreflightOptions,
  output: Output,
): Promise<ExitCode> {
  if (filename && named !== undefined) return output.fail(exitCodes.usage, "Name a swarm or files, but not both.");
  if (cluster.isDevnet) return output.fail(exitCodes.usage, "A swarm on this machine needs nothing from a cluster.");
  const options = { operatorNamespace, timeoutMs: 1_000 * timeout, signal: stopSignal(), onProgress: output.error };
  if (!filename) {
    const found = await findSwarm(cluster, named);
    if (found.kind === "failed") return output.fail(found.code, `${found.reason} To check a manifest, add -f FILE.`);
    return report([await checkObject(cluster, found.object, undefined, options)], output);
  }
  const { manifests, invalid } = readManifests(filename, cluster.namespace);
  if (invalid.length > 0) {
    report(
      invalid.map((each) => describeInvalid(each, cluster.namespace)),
      output,
    );
    return exitCodes.usage;
  }
  const objects: Checked[] = [];
  for (const manifest of manifests) {
    const admitted = await checkAdmission(cluster, manifest);
    if ("code" in admitted) return output.fail(admitted.code, admitted.reason);
    objects.push(await checkObject(cluster, manifest.object, admitted, options));
  }
  return report(objects, output);
}

const describeProblems = (problems: InvalidManifest["problems"]) =>
  problems.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`)).join(" ");

function describeInvalid({ file, name: title, problems }: InvalidManifest, namespace: string): Checked {
  const [kind = "", name = ""] = title.split("/");
  const remedy = "Correct the file. Nothing else was checked.";
  return {
    kind,
    namespace,
    name,
    checks: [{ subject: file, result: "wrong", message: describeProblems(problems), remedy }],
  };
}

/** Applies the manifest as a dry run, so that the server's own rules and the installation's policies judge it. */
async function checkAdmission(cluster: ClusterAccess, manifest: Manifest): Promise<Check | Omit<Failed, "kind">> {
  const { code, result } = await applyOne(cluster, manifest, { dryRun: true, forceConflicts: false });
  const subject = "manifest";
  const message = `${describeProblems(result.problems)} ${result.message}`.trim();
  switch (code) {
    case exitCodes.ok:
      return { subject, result: "ok", message: "The API server would accept it.", remedy: "" };
    case exitCodes.unreachable:
    case exitCodes.timeout:
      return { code, reason: message };
    default:
      return { subject, result: result.result === "refused" ? "unknown" : "wrong", message, remedy: "" };
  }
}

/** `admitted`: the verdict on its manifest; undefined for an object that the server has. */
async function checkObject(
  cluster: ClusterAccess,
  object: KubeObject,
  admitted: Check | undefined,
  options: Omit<CheckOptions, "isAdmitted">,
): Promise<Checked> {
  const { kind, metadata } = object;
  const { name, namespace = cluster.namespace } = metadata;
  const checked = (checks: readonly Check[]) => ({ kind, namespace, name, checks: [admitted ?? [], checks].flat() });
  if (kind !== validatorSwarms.kind) {
    const message = "Only those of a ValidatorSwarm are checked.";
    return checked([{ subject: "its Secrets", result: "unknown", message, remedy: "Apply it, and read its status." }]);
  }
  const { status: _, ...document } = object;
  const parsed = checkValidatorSwarm(document, true);
  if (parsed.kind === "invalid")
    return checked([{ subject: "spec", result: "wrong", message: describeProblems(parsed.problems), remedy: "" }]);
  const isAdmitted = admitted === undefined || admitted.result === "ok";
  return checked(await checkSwarm({ ...cluster, namespace }, object, parsed.swarm.spec, { ...options, isAdmitted }));
}

const colours = { ok: green, missing: red, wrong: red, unknown: yellow };
const order = ["ok", "unknown", "wrong", "missing"] as const;

function report(objects: Checked[], output: Output): ExitCode {
  const counts = Map.groupBy(
    objects.flatMap(({ checks }) => checks),
    ({ result }) => result,
  );
  const hasFailed = counts.has("missing") || counts.has("wrong");
  const result = hasFailed ? "failed" : counts.has("unknown") ? "unknown" : "passed";
  if (output.json) writeJson(output, { result, objects } satisfies PreflightOutput);
  else {
    for (const each of objects) printChecks(each, output);
    const totals = order.flatMap((each) => (counts.has(each) ? `${counts.get(each)?.length} ${each}` : []));
    const verdict = { passed: green("passed"), failed: red("failed"), unknown: yellow("is incomplete") }[result];
    output.line(`Preflight ${verdict}: ${totals.join(", ")}.`);
  }
  return { passed: exitCodes.ok, failed: exitCodes.failed, unknown: exitCodes.inconclusive }[result];
}

/** What needs a person comes last, where a terminal still shows it. */
function printChecks({ kind, namespace, name, checks }: Checked, output: Output): void {
  if (name !== "") output.line(`${bold(`${kind.toLowerCase()}/${name}`)}  ${dim(`namespace ${namespace}`)}`);
  const sorted = checks.toSorted((a, b) => order.indexOf(a.result) - order.indexOf(b.result));
  for (const { subject, result, message, remedy } of sorted) {
    output.line(`${colours[result](result.padEnd(8))} ${subject}: ${result === "ok" ? dim(message) : message}`);
    if (remedy !== "") output.line(`${" ".repeat(8)} → ${remedy}`);
  }
}
