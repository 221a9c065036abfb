/**
 * Whether the cluster's CRDs have everything that this operator reads and writes. With older ones, the API server
 * would silently drop fields of a status, and with them what a rollout has done. Newer ones only add, and pass.
 *
 * The schemas come from the OpenAPI document, which every account may read. The CRDs themselves would need a
 * cluster-wide permission.
 */
import { kinds } from "../api/crd/definitions.ts";
import type { StructuralSchema } from "../api/crd/structural-schema.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { type Clock, sleep } from "../kube/clock.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import { apiVersionOf, arrayAt, isRecord, numberAt, textAt } from "../kube/object-types-and-accessors.ts";

/** `unknown`: the API server did not say what it serves. */
export interface CrdProblem {
  readonly kind: "outdated" | "unknown";
  readonly message: string;
}

export interface CrdCheck {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export const schemasPath = `/openapi/v3/apis/${apiVersionOf(validatorSwarms)}`;
const retryMs = 2_000;
const recheckMs = 300_000;
const maxNamedGaps = 5;
const upperBounds = ["maximum", "maxLength", "maxItems", "maxProperties"] as const;

/** Resolves when the CRDs fit, or the signal aborts. Reports each problem when it differs from the last. */
export async function waitForCurrentCrds(check: CrdCheck, report: (problem: CrdProblem) => void): Promise<void> {
  let reported = "";
  while (!check.signal.aborted) {
    const problem = await findCrdProblem(check);
    if (problem === undefined || check.signal.aborted) return;
    if (problem.message !== reported) report(problem);
    reported = problem.message;
    await sleep(check.clock, retryMs, check.signal);
  }
}

/** Resolves with the problem once older CRDs have replaced the current ones; with undefined when the signal aborts. */
export async function waitForOutdatedCrds(check: CrdCheck): Promise<CrdProblem | undefined> {
  let isSuspected = false;
  for (;;) {
    await sleep(check.clock, isSuspected ? retryMs : recheckMs, check.signal);
    if (check.signal.aborted) return undefined;
    const problem = await findCrdProblem(check);
    // An API server that has just started publishes its schemas a moment later, so one answer is not enough.
    if (isSuspected && problem?.kind === "outdated") return problem;
    isSuspected = problem?.kind === "outdated";
  }
}

export async function findCrdProblem({ api, signal }: Omit<CrdCheck, "clock">): Promise<CrdProblem | undefined> {
  const answer = await api.request({ method: "GET", path: schemasPath, signal, deadlineMs: 30_000 });
  if (answer.kind === "failed" && answer.failure.status !== 404)
    return { kind: "unknown", message: `The CRDs cannot be checked. GET ${schemasPath}: ${answer.failure.message}` };
  const gaps = findGaps(answer.kind === "ok" ? answer.body : {});
  if (gaps.length === 0) return undefined;
  const more = gaps.length > maxNamedGaps ? `, and ${gaps.length - maxNamedGaps} more` : "";
  const lack = `The cluster's CRDs are older than this operator. They lack ${gaps.slice(0, maxNamedGaps).join(", ")}${more}.`;
  const remedy =
    "Repeat `helm upgrade` with `--server-side=true --force-conflicts`, or, if Helm does not own them, " +
    "apply this release's: `kubectl apply --server-side --force-conflicts -f crds/`.";
  return { kind: "outdated", message: `${lack} ${remedy}` };
}

/** Returns what this release's CRDs have and an OpenAPI document lacks, such as `ValidatorSwarm.status.epoch`. */
export function findGaps(document: unknown): readonly string[] {
  const schemas = fieldAt(fieldAt(document, "components"), "schemas");
  const served = isRecord(schemas) ? Object.values(schemas) : [];
  const describes = (schema: unknown, kind: string) =>
    arrayAt(schema, "x-kubernetes-group-version-kind").some((type) => textAt(type, "kind") === kind);
  return kinds.flatMap(({ kind, schema }) => {
    const found = served.find((each) => describes(each, kind));
    return compare(kind, schema, found);
  });
}

/** Descriptions, defaults and rules are left out: a difference in them does not say which side is older. */
function compare(path: string, own: StructuralSchema, served: unknown): readonly string[] {
  if (!isRecord(served)) return [path];
  if (own.type !== undefined && own.type !== (served["type"] ?? own.type)) return [`${path} as ${own.type}`];
  const refusedValues =
    "enum" in served ? (own.enum?.filter((each) => !arrayAt(served, "enum").includes(each)) ?? []) : [];
  const lowerLimits = upperBounds.filter((bound) => (numberAt(served, bound) ?? Infinity) < (own[bound] ?? -Infinity));
  const below = (suffix: string, inner: StructuralSchema | undefined, theirs: unknown) =>
    inner === undefined ? [] : compare(path + suffix, inner, theirs);
  return [
    ...refusedValues.map((value) => `the value ${value} of ${path}`),
    ...lowerLimits.map((bound) => `${bound} ${own[bound]} of ${path}`),
    ...Object.entries(own.properties ?? {}).flatMap(([name, field]) =>
      below(`.${name}`, field, fieldAt(served["properties"], name)),
    ),
    ...below("[]", own.items, served["items"]),
    ...below(".*", own.additionalProperties, served["additionalProperties"]),
  ];
}

const fieldAt = (value: unknown, field: string) => (isRecord(value) ? value[field] : undefined);
