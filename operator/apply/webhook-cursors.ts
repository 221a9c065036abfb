/** Takes a bank's webhook cursors along when it moves to another group of gateways, which has another Lease. */
import { CURSORS_ANNOTATION } from "../../client/shard-room.ts";
import { tryParseJson } from "../../lib/json.ts";
import { defaultGroup } from "../api/spec/gateway-groups.ts";
import type { ApiClient, ApiFailure } from "../kube/api-client.ts";
import { configMaps, leases } from "../kube/kinds.ts";
import { arrayAt, idOf, isRecord, type JsonRecord, pathOf, textAt } from "../kube/object-types-and-accessors.ts";
import { groupsByBank } from "../objects/gateway-groups.ts";
import { gatewayGroupLabel, gatewayName, webhooksName } from "../objects/names.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";

export interface LeaseAccess {
  readonly api: ApiClient;
  readonly signal: AbortSignal;
}

type Context = Pick<ApplyContext, "swarm" | "spec" | "objects">;

interface Move {
  readonly bic: string;
  readonly from: string;
  readonly to: string;
}

const deadlineMs = 5_000;
/** The gateway that holds a Lease writes it every second. */
const writeAttempts = 4;

/**
 * Call it before the gateways' ConfigMaps are written, and write none after `failed`: they are the only record of where
 * a bank has been. The former group goes on pushing until its pods are replaced, so the new one repeats some entries.
 */
export async function carryCursors(context: Context, access: LeaseAccess): Promise<EnsureResult> {
  const results: EnsureResult[] = [];
  for (const moves of Map.groupBy(findMoves(context), ({ from, to }) => `${from} ${to}`).values()) {
    const failure = await copyRecords(context, access, moves);
    if (failure === "busy" || (failure && ![403, 422].includes(failure.status)))
      return { kind: "failed", retryAfterMs: 0 };
    const banks = moves.map(({ bic }) => bic).join(", ");
    const message = `The webhooks of ${banks} have moved without their cursors, and stop until they are replayed: ${failure?.message}`;
    results.push(failure ? { kind: "refused", message } : ensured);
  }
  return combineResults(results);
}

/** Returns the banks with a webhook in one group's configuration that the spec gives to a group which lacks them. */
function findMoves({ swarm, spec, objects }: Context): readonly Move[] {
  const configured = new Map<string, readonly unknown[]>();
  for (const { metadata, data } of objects.childrenOf(configMaps, idOf(swarm))) {
    const group = metadata.labels?.[gatewayGroupLabel] ?? defaultGroup;
    if (metadata.name !== gatewayName(swarm.metadata.name, group)) continue;
    configured.set(group, arrayAt(tryParseJson(textAt(data, "config.json")), "institutions"));
  }
  const wanted = groupsByBank(spec);
  return [...configured].flatMap(([from, banks]) =>
    banks.flatMap((bank) => {
      const bic = textAt(bank, "bic");
      const to = wanted.get(bic);
      if (to === undefined || to === from || !isRecord(Object(bank).webhook)) return [];
      return configured.get(to)?.some((each) => textAt(each, "bic") === bic) ? [] : { bic, from, to };
    }),
  );
}

const recordsIn = (lease: JsonRecord | undefined): object =>
  Object(tryParseJson(textAt(Object(lease?.["metadata"]).annotations, CURSORS_ANNOTATION)));

/**
 * `moves` are all between the same two groups. Only their banks' records are copied, so that no group can set the cursor
 * of a bank that it has not served.
 */
async function copyRecords(
  { swarm: { metadata } }: Context,
  { api, signal }: LeaseAccess,
  moves: readonly Move[],
): Promise<ApiFailure | "busy" | undefined> {
  const { namespace } = metadata;
  const name = webhooksName(metadata.name, moves[0]!.to);
  const read = (lease: string) =>
    api.request({ method: "GET", path: pathOf(leases, namespace, lease), signal, deadlineMs });
  const source = await read(webhooksName(metadata.name, moves[0]!.from));
  if (source.kind === "failed") return source.failure.status === 404 ? undefined : source.failure;
  const isMoved = ([record]: [string, unknown]) => moves.some(({ bic }) => record.startsWith(`${bic}/`));
  const moved = Object.entries(recordsIn(source.body)).filter(isMoved);
  if (moved.length === 0) return undefined;
  for (let attempt = 0; attempt < writeAttempts; attempt++) {
    const target = await read(name);
    if (target.kind === "failed" && target.failure.status !== 404) return target.failure;
    const lease = target.kind === "ok" ? target.body : undefined;
    const records = JSON.stringify({ ...recordsIn(lease), ...Object.fromEntries(moved) });
    const known = Object(lease?.["metadata"]);
    const annotations = { ...known.annotations, [CURSORS_ANNOTATION]: records };
    const value = {
      apiVersion: "coordination.k8s.io/v1",
      kind: leases.kind,
      ...lease,
      metadata: { ...known, name, annotations },
    };
    const written = await api.request({
      method: lease ? "PUT" : "POST",
      path: lease ? pathOf(leases, namespace, name) : pathOf(leases, namespace),
      body: { type: "application/json", value },
      signal,
      deadlineMs,
    });
    if (written.kind === "ok") return undefined;
    if (written.failure.status !== 409) return written.failure;
  }
  return "busy";
}
