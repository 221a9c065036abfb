/** Has validators record in their audit trails who gave the operator its orders. */
import type { OwnWrites } from "../apply/own-writes.ts";
import type { Writer } from "../kube/apply.ts";
import { configMaps, swarmCheckpoints, validatorSwarms } from "../kube/kinds.ts";
import { isRecord, type StoredObject, textAt } from "../kube/objects.ts";
import type { Run } from "../kube/runtime.ts";
import { orderedByAnnotation, ordersName } from "../objects/names.ts";
import { ordererOf, ordersOf } from "../objects/orders.ts";
import type { Platform } from "../objects/platform.ts";
import { ordersObject } from "../objects/records.ts";
import type { Validators } from "../observe/validators.ts";

/** The part of a `Visit` that this needs. */
interface Noting {
  readonly options: {
    readonly platform: Pick<Platform, "localUser">;
    readonly validators: Pick<Validators, "noteOrder">;
  };
  readonly run: Pick<Run, "key" | "objects" | "writer">;
  readonly object: StoredObject;
  readonly writes: Pick<OwnWrites, "wrote">;
}

/**
 * Records every order once, or twice if the operator dies in between. What cannot be recorded now is left to the next
 * visit: no order waits for it.
 */
export async function noteOrders({ options, run, object, writes }: Noting): Promise<void> {
  const { key, objects, writer } = run;
  const { name, namespace } = object.metadata;
  const checkpoints = objects
    .list(swarmCheckpoints)
    .filter((each) => each.metadata.namespace === namespace && textAt(each["spec"], "swarm") === name);
  const orders = ordersOf(object, checkpoints);
  const record = objects.get(
    configMaps,
    namespace === undefined ? ordersName(name) : `${namespace}/${ordersName(name)}`,
  );
  const noted = new Map(Object.entries(isRecord(record?.["data"]) ? record["data"] : {}));
  const fresh = orders.filter(({ kind, text }) => noted.get(kind) !== text);
  if (fresh.length === 0) return;
  const { localUser } = options.platform;
  const isStamped = localUser === undefined ? await isPolicyInForce(writer, object) : false;
  if (isStamped === undefined) return;
  for (const order of fresh) {
    const orderer = localUser === undefined ? ordererOf(order, isStamped) : { by: localUser, source: "local user" };
    const result = await options.validators.noteOrder(key, { order: order.text, ...orderer });
    if (result.kind !== "done") break;
    noted.set(order.kind, order.text);
  }
  const present = orders.flatMap(({ kind }) => (noted.has(kind) ? [[kind, String(noted.get(kind))]] : []));
  if (present.length === 0) return;
  const written = await writer.apply(configMaps, ordersObject(object, Object.fromEntries(present)), { force: true });
  if (written.kind === "applied" || written.kind === "unchanged") writes.wrote(key, configMaps, written.object);
}

/**
 * Tries to write a false name, in a dry run: only if the API server replaces it do its names prove anything. Returns
 * undefined if the server does not answer.
 */
export async function isPolicyInForce(writer: Writer, swarm: StoredObject): Promise<boolean | undefined> {
  const forged = "spec 0 nobody";
  const change = { metadata: { annotations: { [orderedByAnnotation]: forged } } };
  const tried = await writer.merge(validatorSwarms, swarm, change, { dryRun: "All" });
  if (tried.kind !== "applied" && tried.kind !== "unchanged") return undefined;
  return tried.object.metadata.annotations?.[orderedByAnnotation] !== forged;
}
