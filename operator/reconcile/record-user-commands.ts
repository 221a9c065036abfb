/** Has validators record user commands and their authors in their audit trails. */
import { applyOwned } from "../apply/owned-objects.ts";
import type { Expectations } from "../apply/pending-write-expectations.ts";
import { runningExtensions } from "../extensions/admission.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps, swarmCheckpoints, validatorSwarms } from "../kube/kinds.ts";
import { isRecord, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Writer } from "../kube/writer.ts";
import { auditedCommandsName, orderedByAnnotation } from "../objects/names.ts";
import type { Platform } from "../objects/platform-interface.ts";
import { auditedCommandsObject } from "../objects/state-config-maps.ts";
import { authorOf, readUserCommands } from "../objects/user-commands.ts";
import type { Validators } from "../observe/validator-client-interface.ts";

/** The part of a `ReconcileContext` that this needs. */
interface AuditContext {
  readonly options: {
    readonly platform: Pick<Platform, "localUser">;
    readonly validators: Pick<Validators, "recordCommand">;
  };
  readonly run: Pick<Run, "id" | "objects" | "writer">;
  readonly object: StoredObject;
  readonly writes: Pick<Expectations, "expectWrite">;
}

/**
 * Records every command once, or twice if the operator crashes in between. Commands that cannot be recorded now are
 * left to the next reconcile; none is delayed by this.
 */
export async function auditUserCommands({ options, run, object, writes }: AuditContext): Promise<void> {
  const { id, objects, writer } = run;
  const { name, namespace } = object.metadata;
  const checkpoints = objects
    .list(swarmCheckpoints)
    .filter((each) => each.metadata.namespace === namespace && textAt(each["spec"], "swarm") === name);
  const commands = readUserCommands(object, checkpoints, runningExtensions(objects, id));
  const record = objects.get(configMaps, objectId(namespace, auditedCommandsName(name)));
  const audited = new Map(Object.entries(isRecord(record?.["data"]) ? record["data"] : {}));
  const fresh = commands.filter(({ kind, text }) => audited.get(kind) !== text);
  if (fresh.length === 0) return;
  const { localUser } = options.platform;
  const isStamped = localUser === undefined ? await isPolicyInForce(writer, object) : false;
  if (isStamped === undefined) return;
  for (const command of fresh) {
    const author = localUser === undefined ? authorOf(command, isStamped) : { by: localUser, source: "local user" };
    const result = await options.validators.recordCommand(id, { order: command.text, ...author });
    if (result.kind !== "done") break;
    audited.set(command.kind, command.text);
  }
  const present = commands.flatMap(({ kind }) => (audited.has(kind) ? [[kind, String(audited.get(kind))]] : []));
  if (present.length === 0) return;
  const wanted = { kind: configMaps, object: auditedCommandsObject(object, Object.fromEntries(present)) };
  const written = await applyOwned(writer, wanted, record, { force: true });
  if (written.kind === "applied" || written.kind === "unchanged") writes.expectWrite(id, configMaps, written.object);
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
