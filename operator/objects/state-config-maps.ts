/**
 * The operator's records beside `state-record.ts`, all in ConfigMaps: the chain's genesis, the disruption lock, and spec
 * revisions. Genesis and lock are read through schemas; a corrupt one is reported and stops reconciliation of that
 * swarm.
 */

import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { rolesSchema } from "../../protocol/ledger/state/genesis.ts";
import { maxIdentities, maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { siteProfileSchema } from "../../protocol/ledger/state/membership/site.ts";
import { parseStored } from "../api/common.ts";
import { type Explanation, explanationData, explanationName } from "../api/plan-explanation-config-map.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { controllerReference } from "../kube/owner-reference.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { Disruption, DisruptionLock } from "../plan/observed-state-types.ts";
import { revisionOf, revisionText } from "../plan/rollout/revision.ts";
import { unownedMetadata } from "./metadata.ts";
import {
  anchorName,
  auditedCommandsName,
  genesisName,
  imageAnnotation,
  lockName,
  revisionName,
  swarmLabels,
} from "./names.ts";

const text = () => z.string().max(1_024);
const names = () => z.array(text()).max(maxIdentities).readonly();
const count = () => z.int().min(0);
const keys = { blsKey: z.string().length(96), peerKey: z.string().length(64) };
const peerProof = z.string().length(128);
const allKeys = z.strictObject({ ...keys, proofOfPossession: z.string().min(192).max(258), peerProof });
const values = () => z.record(text(), z.union([z.number(), z.string()]));

const body = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("set-members"),
    members: z
      .array(
        z.strictObject({
          id: text(),
          power: count(),
          region: text(),
          zones: names(),
          keys: z.strictObject(keys),
          proofOfPossession: allKeys.shape.proofOfPossession.optional(),
        }),
      )
      .max(maxMembers),
    requiredRegions: z.record(text(), count()),
    roles: rolesSchema.nullable().optional(),
  }),
  z.strictObject({
    kind: z.literal("rotate-seat"),
    seat: text(),
    currentKey: keys.blsKey,
    keys: allKeys,
    keepAs: text().optional(),
  }),
  z.strictObject({
    kind: z.literal("change-learners"),
    admit: z.array(z.strictObject({ seat: text(), learner: text(), peerKey: keys.peerKey, peerProof })).max(maxMembers),
    dismiss: names(),
  }),
  z.strictObject({ kind: z.literal("set-parameters"), parameters: values() }),
  z.strictObject({ kind: z.literal("activate-protocol"), version: count() }),
  z.strictObject({ kind: z.literal("set-site-profile"), profile: siteProfileSchema }),
]);

const lockSchema = z.strictObject({
  id: text(),
  purpose: z.enum(["restart", "membership", "parameters"]),
  seats: names(),
  identities: names(),
  power: count(),
  podUid: text(),
  transaction: z.strictObject({ id: text(), epoch: count(), body }).optional(),
  acquiredAt: count(),
  submittedAt: count().optional(),
});

/** A record that is there, is not there, or cannot be read. */
export type ReadResult<T> =
  | { readonly kind: "found"; readonly value: T }
  | { readonly kind: "none" }
  /** A sentence that names the object. */
  | { readonly kind: "damaged"; readonly message: string };

export const parseEntry = (object: StoredObject, key: string) => tryParseJson(textAt(object["data"], key));

function buildConfigMap(swarm: StoredObject, name: string, data: Readonly<Record<string, string>>): KubeObject {
  return buildManifest("ConfigMap", {
    metadata: unownedMetadata(swarm, name, swarmLabels(swarm.metadata.name, "validator")),
    data,
  });
}

/**
 * Builds the genesis object. It is immutable and has no owner, because retained volumes need it after the swarm is
 * deleted.
 */
export function genesisObject(swarm: StoredObject, document: Uint8Array): KubeObject {
  const data = { format: swarmFormat, "genesis.json": Buffer.from(document).toString("utf8") };
  const { metadata } = buildConfigMap(swarm, genesisName(swarm.metadata.name), data);
  return buildManifest("ConfigMap", { metadata, data, immutable: true });
}

/** The image that the chain of this genesis object last ran. */
export const retainedImage = (genesis: StoredObject | undefined): string | undefined =>
  genesis?.metadata.annotations?.[imageAnnotation];

/** Format of a swarm's records and volumes, kept with its genesis. The operator leaves swarms of other formats alone. */
export const swarmFormat = "1";

/**
 * Builds the disruption lock's ConfigMap, held or free. `version` is the resourceVersion that it replaces, "" when it
 * does not exist yet.
 */
export function lockObject(
  swarm: StoredObject,
  version: string,
  held: (Disruption & Pick<DisruptionLock, "acquiredAt" | "submittedAt">) | undefined,
): KubeObject {
  const object = buildConfigMap(swarm, lockName(swarm.metadata.name), {
    "lock.json": held ? JSON.stringify(held) : "",
  });
  const ownerReferences = [controllerReference(swarm)];
  const precondition = version === "" ? {} : { resourceVersion: version };
  return { ...object, metadata: { ...object.metadata, ...precondition, ownerReferences } };
}

export function readLock(object: StoredObject | undefined): ReadResult<DisruptionLock> {
  if (!object || textAt(object["data"], "lock.json") === "") return { kind: "none" };
  const parsed = parseStored(lockSchema, parseEntry(object, "lock.json"));
  if (!parsed.success)
    return {
      kind: "damaged",
      message: `ConfigMap ${object.metadata.name} is damaged. It records which restart or change of validators is under way: make sure that none is, then delete it.`,
    };
  const { transaction, submittedAt, ...rest } = parsed.data;
  return {
    kind: "found",
    value: {
      ...rest,
      transaction: transaction && { ...transaction, body: readBody(transaction.body) },
      submittedAt,
      version: object.metadata.resourceVersion,
    },
  };
}

function readBody(parsed: z.infer<typeof body>): NonNullable<DisruptionLock["transaction"]>["body"] {
  if (parsed.kind !== "set-members") return parsed;
  const members = parsed.members.map(({ proofOfPossession, ...member }) => ({ ...member, proofOfPossession }));
  return { ...parsed, members };
}

const revisionKey = "revision.json";

/** Builds the record of the spec's revision. It is immutable, because its name is the digest of its content. */
export function revisionObject(swarm: StoredObject, spec: ValidatorSwarmSpec): KubeObject {
  const name = revisionName(swarm.metadata.name, revisionOf(spec));
  const object = buildConfigMap(swarm, name, { [revisionKey]: revisionText(spec) });
  const ownerReferences = [controllerReference(swarm)];
  return { ...object, metadata: { ...object.metadata, ownerReferences }, immutable: true };
}

/** The text for `specOfRevision`; undefined when the object is not a record of a revision. */
export const readRevision = (object: StoredObject | undefined): string | undefined =>
  textAt(object?.["data"], revisionKey) || undefined;

/** Builds the record of the user commands in validators' audit trails: each one's text by its kind. */
export function auditedCommandsObject(swarm: StoredObject, commands: Readonly<Record<string, string>>): KubeObject {
  const object = buildConfigMap(swarm, auditedCommandsName(swarm.metadata.name), commands);
  return { ...object, metadata: { ...object.metadata, ownerReferences: [controllerReference(swarm)] } };
}

/** Builds the ConfigMap with the text of an anchor file. */
export function anchorObject(swarm: StoredObject, anchor: string): KubeObject {
  const object = buildConfigMap(swarm, anchorName(swarm.metadata.name), { "anchor.json": anchor });
  return { ...object, metadata: { ...object.metadata, ownerReferences: [controllerReference(swarm)] } };
}

/** Returns the text of the anchor file; "" if there is none. */
export const readAnchor = (object: StoredObject | undefined): string => textAt(object?.["data"], "anchor.json");

/** Builds the explanation of the plan for `swarm explain`. */
export function explanationObject(swarm: StoredObject, explanation: Explanation): KubeObject {
  const object = buildConfigMap(swarm, explanationName(swarm.metadata.name), explanationData(explanation));
  return { ...object, metadata: { ...object.metadata, ownerReferences: [controllerReference(swarm)] } };
}
