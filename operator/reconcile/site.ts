/** The steps of a reconcile that concern other sites: this site's addresses, its card, and the record of all sites. */
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { cardInputOf } from "../apply/genesis.ts";
import { ensureOwned } from "../apply/owned-objects.ts";
import type { PerformContext } from "../apply/perform-action.ts";
import { siteAuthorities, siteSubjects } from "../certificates/site-identity.ts";
import { configMaps, services } from "../kube/kinds.ts";
import type { KubeObject } from "../kube/object-types-and-accessors.ts";
import { withServedZones } from "../objects/archiver.ts";
import { seatEndpoints } from "../objects/seat-endpoints.ts";
import type { Observed } from "../observe/build-swarm-snapshot.ts";
import type { Snapshot } from "../plan/observed-state-types.ts";
import type { Plan } from "../plan/plan.ts";
import { buildCard } from "../sites/card.ts";
import { newestDirectory } from "../sites/directory.ts";
import { cardRecord, directoryRecord } from "../sites/records.ts";
import type { ReconcileContext } from "./context.ts";

/** What is not known at the moment, such as the address of a recreated Service, stays as it was published. */
export function connectivityOf(
  { options, run, object }: ReconcileContext,
  { swarm: { spec }, snapshot, directory, record }: Observed,
): Snapshot["connectivity"] {
  if (!spec.site) return undefined;
  const { name, namespace = "default" } = object.metadata;
  const site = directory?.sites.find((each) => each.name === name) ?? cardRecord.read(object, run.objects)?.card?.site;
  const held = directory?.members.filter((member) => member.site === name) ?? [];
  const seats = [...new Set([...snapshot.volumes.map(({ seat }) => seat), ...held.map(({ id }) => id)])].sort();
  const current = seatEndpoints(spec, seats, run.objects.childrenOf(services, run.id));
  const known = [...current, ...(site?.profile.endpoints ?? [])];
  return {
    endpoints: seats.flatMap((id) => known.find(({ seat }) => seat === id) ?? []),
    authorities: siteAuthorities(options.certificates?.credentials(run.id) ?? {}, site?.profile.authorities),
    subjects: siteSubjects(name, namespace, withServedZones(spec, record?.value.served)),
  };
}

/** Publishes the card while the site waits to join, and withdraws it when it is incomplete or used. */
export async function publishCard(
  context: ReconcileContext,
  perform: PerformContext,
  seats: Plan["card"],
): Promise<EnsureResult> {
  const { object, run } = context;
  const { generation = 0 } = object.metadata;
  const { endpoints } = perform.snapshot.connectivity ?? {};
  if (!seats || seats.some(({ id }) => endpoints?.every(({ seat }) => seat !== id)))
    return cardRecord.read(object, run.objects)?.card
      ? write(context, cardRecord.build(object, { generation }))
      : ensured;
  const input = await cardInputOf(perform, seats);
  const built = input.kind === "ok" ? buildCard(input) : input;
  if (built.kind === "ok") return write(context, cardRecord.build(object, { generation, card: built.card }));
  await write(context, cardRecord.build(object, { generation, problem: built.reason }));
  return { kind: "refused", message: built.reason };
}

/** Records the newest proven sites. A failed write is left to the next reconcile. */
export async function publishDirectory(context: ReconcileContext, { swarm, directory }: Observed): Promise<void> {
  const proven = context.options.validators.directory?.(context.run.id);
  if (!directory || !proven || newestDirectory(directory, proven) !== proven) return;
  const hasOthers = [...proven.members, ...directory.members].some(({ site }) => site !== context.object.metadata.name);
  if (swarm.spec.site || hasOthers || proven.sites.length > 1 || directory.sites.length > 1)
    await write(context, directoryRecord.build(context.object, proven));
}

const write = ({ run: { objects, writer }, object: swarm, writes }: ReconcileContext, record: KubeObject) =>
  ensureOwned({ swarm, objects, writer, writes }, { kind: configMaps, object: record });
