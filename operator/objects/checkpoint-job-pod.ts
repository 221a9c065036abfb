/**
 * The run of a checkpoint: a separate pod with its own configuration, so that no validator holds the credentials of a
 * store.
 */

import { createHash } from "node:crypto";
import { defaultRequests } from "../api/capacity.ts";
import { replayedBuckets } from "../api/spec/archive.ts";
import type { PodTemplate } from "../api/spec/pod-template.ts";
import type { Destination } from "../api/spec/storage.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, persistentVolumeClaims, pods } from "../kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type Kind,
  type KubeObject,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";
import { auditPlacements } from "./audit-placement.ts";
import { mainContainerStatus } from "./containers.ts";
import { annotated, askedClassRecord, ownedMetadata, unownedMetadata } from "./metadata.ts";
import {
  claimMount,
  configMount,
  type Mount,
  mountPath,
  relativePath,
  scratchMount,
  secretMount,
  tlsFilesOf,
} from "./mounts.ts";
import { type Component, swarmLabels, tlsSecretOf } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import { isOnLostNode, keyExchangeEnv } from "./pod.ts";
import { buildPod } from "./workload.ts";

export interface RunInput {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  /** Name of the pod and its configuration. */
  readonly name: string;
  /** Owner of the created objects, which are deleted with it. */
  readonly owner: StoredObject;
  readonly labels: Readonly<Record<string, string>>;
  readonly destination: Destination;
  /** PersistentVolumeClaim of the destination, if that is a volume. */
  readonly claim: string;
  /** Command of the checkpoint program. */
  readonly command: "take" | "verify" | "replay" | "restore";
  /** Further configuration: chain, height, manifest, … (archive/checkpoint/config.ts). */
  readonly settings: JsonRecord;
  /** Identities to ask, best first. */
  readonly validators: readonly IdentityLabels[];
}

/** Builds every object of the run, in the order of creation. */
export function runObjects(
  input: RunInput,
  platform: Platform,
): readonly { readonly kind: Kind; readonly object: KubeObject }[] {
  return [
    ...(input.destination.pvc && input.command === "take"
      ? [
          {
            kind: persistentVolumeClaims,
            object: buildStoreVolume(input.swarm, input.claim, "checkpoint", input.destination.pvc),
          },
        ]
      : []),
    { kind: configMaps, object: buildConfigMap(input, platform) },
    { kind: pods, object: runPod(input, platform) },
  ];
}

/** Name of the pod and its configuration. */
export function runName(purpose: "checkpoint" | "replay" | "restore", of: string): string {
  const name = `${purpose}-${of}`;
  if (name.length <= 63) return name;
  return `${name.slice(0, 52)}-${createHash("sha256").update(name).digest("hex").slice(0, 10)}`;
}

function buildMetadata({ swarm, name, owner, labels }: RunInput) {
  return ownedMetadata(swarm, name, { ...swarmLabels(swarm.metadata.name, "checkpoint"), ...labels }, owner);
}

/** Builds the volume of checkpoints or of an archive. It has no owner, so that it outlives the swarm. */
export function buildStoreVolume(
  swarm: StoredObject,
  claim: string,
  component: Component,
  { size, storageClassName }: NonNullable<Destination["pvc"]>,
): KubeObject {
  const { name } = swarm.metadata;
  return buildManifest("PersistentVolumeClaim", {
    metadata: annotated(
      unownedMetadata(swarm, claim, swarmLabels(name, component)),
      askedClassRecord(storageClassName),
    ),
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: size } },
      ...(storageClassName === undefined ? {} : { storageClassName }),
    },
  });
}

const isRestoring = ({ command }: RunInput) => command === "replay" || command === "restore";

/** Returns the archive's buckets that a run reads, with the mounts of their credentials. No run gets a store of keys. */
function archivesOf(input: RunInput) {
  const buckets = isRestoring(input) ? replayedBuckets(input.spec) : [];
  return buckets.map((s3, i) => ({ s3, mount: i === 0 ? "archive-store-keys" : "second-store-keys" }) as const);
}

/** A replay calls no validator. */
const needsTls = ({ swarm, command }: RunInput, platform: Platform) =>
  command !== "replay" && platform.tlsSecret(swarm.metadata.name) !== undefined;

function buildConfigMap(input: RunInput, platform: Platform): KubeObject {
  const { swarm, destination, validators, settings } = input;
  const { name, namespace = "" } = swarm.metadata;
  const archives = archivesOf(input).map(({ s3, mount }) => destinationConfig({ s3 }, "checkpoints", mount));
  const config = {
    ...settings,
    validators: validators.map(({ name: identity }) => ({
      identity,
      url: platform.rpcUrl({ identity, swarm: name, namespace }),
    })),
    ...(needsTls(input, platform) && { tls: tlsFilesOf("tls") }),
    destination: destinationConfig(destination, "checkpoints"),
    ...(archives.length > 0 && { archives }),
    scratch: `${relativePath("data")}/scratch`,
    result: `${relativePath("data")}/result`,
  };
  return buildManifest("ConfigMap", {
    metadata: buildMetadata(input),
    data: { "config.json": `${JSON.stringify(config, undefined, 2)}\n` },
  });
}

/** Returns a store for a configuration file: the bucket with the credentials of one mount, or else another mount. */
export function destinationConfig(
  { s3 }: Pick<Destination, "s3">,
  volume: Mount,
  credentials: Mount = "store-keys",
): JsonRecord {
  if (!s3) return { directory: relativePath(volume) };
  const { bucket, prefix, endpoint, region, objectLock, credentialsSecret, roleArn } = s3;
  return {
    s3: {
      bucket,
      prefix,
      region,
      ...(credentialsSecret === undefined ? {} : { credentials: relativePath(credentials) }),
      ...(roleArn === undefined ? {} : { roleArn }),
      ...(endpoint === undefined ? {} : { endpoint }),
      ...(objectLock === undefined ? {} : { objectLock }),
    },
  };
}

/**
 * A run restores a validator's state, so by default it needs a validator's resources. A swarm without
 * `spec.checkpoints` can still be restored or asked for a checkpoint.
 */
function templateOf({ checkpoints, podTemplate: ofValidators }: ValidatorSwarmSpec): PodTemplate {
  if (!checkpoints) return { ...ofValidators, sidecars: [], volumes: [] };
  const { requests, limits } = checkpoints.podTemplate.resources;
  const hasResources = Object.keys({ ...requests, ...limits }).length > 0;
  return hasResources ? checkpoints.podTemplate : { ...checkpoints.podTemplate, resources: ofValidators.resources };
}

/** Builds the pod; its termination message is the run's result. */
function runPod(input: RunInput, platform: Platform): KubeObject {
  const { swarm, spec, name, owner, labels, destination, command } = input;
  const isSecured = needsTls(input, platform);
  const archives = archivesOf(input);
  // Only the archiver's account may assume the archive's role. It has the checkpoints' role too, for the audit trails.
  const needsRole = archives.some(({ s3 }) => s3.credentialsSecret === undefined);
  const serviceAccountName = spec.archive?.podTemplate.serviceAccountName;
  return buildPod({
    swarm,
    owner,
    component: "checkpoint",
    name,
    labels,
    template: { ...templateOf(spec), ...(needsRole && { serviceAccountName }) },
    // A restore must not depend on a region that the disaster may have taken.
    placements: isRestoring(input) ? [] : auditPlacements(spec),
    access: spec,
    container: {
      image: spec.image ?? platform.image,
      args: [command, "--config", `${mountPath("config")}/config.json`],
      env: keyExchangeEnv(spec),
      terminationMessagePath: `${mountPath("data")}/result`,
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    requests: defaultRequests(spec).validator,
    mounts: [
      scratchMount,
      configMount(name),
      ...(destination.pvc ? [claimMount("checkpoints", input.claim)] : []),
      secretMount("store-keys", destination.s3?.credentialsSecret),
      ...archives.map(({ s3, mount }) => secretMount(mount, s3.credentialsSecret)),
      secretMount("tls", isSecured ? tlsSecretOf(swarm.metadata.name, "checkpoint") : undefined),
    ],
    outgoing: { settings: spec.outgoing, buckets: [destination.s3, ...archives.map(({ s3 }) => s3)] },
    pod: { restartPolicy: "Never", terminationGracePeriodSeconds: 10 },
  });
}

/**
 * End of the run: its time in ms since the Unix epoch, and its last message; undefined while it runs. A container that
 * a service mesh has added can keep the pod running for ever.
 */
export function readTermination(object: StoredObject): { readonly at: number; readonly message: string } | undefined {
  const phase = textAt(object["status"], "phase");
  const state = mainContainerStatus(object)?.["state"];
  const terminated = isRecord(state) ? state["terminated"] : undefined;
  if (!isRecord(terminated) && phase !== "Succeeded" && phase !== "Failed") return undefined;
  const at = Date.parse(textAt(terminated, "finishedAt"));
  return {
    at: Number.isNaN(at) ? 0 : at,
    message: textAt(terminated, "message") || textAt(object["status"], "message"),
  };
}

/**
 * Whether the pod was deleted and stays only because its node does not answer. One that has a volume is waited for: the
 * node must give the volume back first.
 */
export const isAbandoned = (object: StoredObject): boolean =>
  object.metadata.deletionTimestamp !== undefined &&
  isOnLostNode(object) &&
  !arrayAt(object["spec"], "volumes").some((volume) => isRecord(volume) && "persistentVolumeClaim" in volume);
