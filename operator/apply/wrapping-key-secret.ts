/**
 * The Secret with the key that wraps the keys on a swarm's volumes. The operator generates it once, and never changes
 * its keys or deletes it. It has no owner, because volumes and their snapshots outlive their swarm.
 */
import { randomBytes } from "node:crypto";
import { parseReference } from "../../lib/keys/key-reference-parser.ts";
import { wrappingKeyId } from "../../lib/keys/wrapping.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ApiClient } from "../kube/api-client.ts";
import type { Clock } from "../kube/clock.ts";
import { secrets } from "../kube/kinds.ts";
import {
  idOf,
  type JsonRecord,
  type ObjectId,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { Writer } from "../kube/writer.ts";
import { unownedMetadata, userMetadataPatch } from "../objects/metadata.ts";
import { wrappingKeyFiles } from "../objects/mounts.ts";
import { swarmLabels, swarmOf, wrappingKeySecret } from "../objects/names.ts";
import type { Snapshot, WrappingKeySecret } from "../plan/observed-state-types.ts";

type Observed = Pick<Snapshot, "genesis" | "lock" | "pods" | "reports" | "volumes">;

export interface WrappingKeys {
  /** Reads the swarm's Secret, and generates it for a swarm that has neither volumes nor a chain. */
  readonly ensure: (
    swarm: StoredObject,
    spec: ValidatorSwarmSpec,
    snapshot: Observed,
    writer: Writer,
  ) => Promise<WrappingKeySecret>;
  readonly forget: (swarm: ObjectId) => void;
}

interface Access {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Secrets are not watched. One is read again after this time, or when the swarm or its volumes' keys change, ms. */
const recheckIntervalMs = 30_000;
const deadlineMs = 10_000;

export function createWrappingKeys(access: Access): WrappingKeys {
  const lastReads = new Map<ObjectId, { readonly state: string; readonly at: number; secret: WrappingKeySecret }>();
  return {
    async ensure(swarm, spec, snapshot, writer) {
      const state = stateOf(swarm, snapshot);
      const at = access.clock.monotonic();
      const last = lastReads.get(idOf(swarm));
      const isRecent = last?.state === state && at - last.at < recheckIntervalMs;
      // A voter is stopped only under this lock, and never on the word of an earlier read.
      const restarts = snapshot.lock?.purpose === "restart";
      if (isRecent && isAtRest(last.secret, snapshot) && !restarts) return last.secret;
      const secret = await ensureSecret(access, swarm, spec, snapshot, writer);
      lastReads.set(idOf(swarm), { state, at, secret });
      return secret;
    },
    forget: (swarm) => void lastReads.delete(swarm),
  };
}

function stateOf({ metadata }: StoredObject, { pods, reports }: Observed): string {
  const ids = new Set(
    reports.flatMap(({ wrappingKeyId, archive }) => [wrappingKeyId, ...Object.values(archive?.wrappingKeyIds ?? {})]),
  );
  return JSON.stringify([metadata.uid, metadata.generation, [...ids].sort(), pods.some((pod) => pod.endsLocked)]);
}

/** Whether nobody is expected to edit the Secret: it is complete, has no previous key, and fits the volumes. */
const isAtRest = (secret: WrappingKeySecret, { reports }: Observed) =>
  secret.kind === "present" &&
  secret.previous === undefined &&
  reports.every(({ wrappingKeyId = secret.current }) => wrappingKeyId === secret.current);

async function ensureSecret(
  access: Access,
  swarm: StoredObject,
  { storage }: ValidatorSwarmSpec,
  { genesis, volumes }: Observed,
  writer: Writer,
): Promise<WrappingKeySecret> {
  const { api, signal } = access;
  const name = storage.wrappingKeySecretName ?? wrappingKeySecret(swarm.metadata.name);
  const path = pathOf(secrets, swarm.metadata.namespace, name);
  const found = await api.request({ method: "GET", path, signal, deadlineMs });
  if (found.kind === "ok") {
    const object = readObject(secrets, found.body);
    const metadata = object && swarmOf(object) === swarm.metadata.name && userMetadataPatch(swarm, object);
    // The next read repeats a patch that failed.
    if (object && metadata) await writer.merge(secrets, object, { metadata });
    return describeSecret(name, found.body);
  }
  if (found.failure.status !== 404) return describeFailure(`Secret ${name} cannot be read`, found.failure);
  if (genesis || volumes.length > 0)
    return missing(`Secret ${name} does not exist, and no validator starts without its key. Restore it from a backup.`);
  if (storage.wrappingKeySecretName !== undefined) return missing(`Secret ${name} does not exist. ${expectedContent}`);
  return generateSecret(access, swarm, name);
}

/** Only creates, so that no race overwrites a key. */
async function generateSecret({ api, signal }: Access, swarm: StoredObject, name: string): Promise<WrappingKeySecret> {
  const value = buildManifest("Secret", {
    metadata: unownedMetadata(swarm, name, swarmLabels(swarm.metadata.name, "validator")),
    type: "Opaque",
    data: { [wrappingKeyFiles.current]: btoa(`${randomBytes(32).toString("hex")}\n`) },
  });
  const path = pathOf(secrets, swarm.metadata.namespace);
  const body = { type: "application/json", value } as const;
  const created = await api.request({ method: "POST", path, body, signal, deadlineMs });
  if (created.kind === "ok") return describeSecret(name, created.body);
  return describeFailure(`Secret ${name} cannot be made`, created.failure);
}

const expectedContent = `It needs 64 hexadecimal digits, or the ARN of a KMS key, under \`${wrappingKeyFiles.current}\`.`;

function describeSecret(name: string, { data }: JsonRecord): WrappingKeySecret {
  const read = (key: string) => Buffer.from(textAt(data, key), "base64").toString("utf8");
  const current = read(wrappingKeyFiles.current);
  const previous = read(wrappingKeyFiles.previous);
  if (parseReference(current).kind === "invalid") return missing(`Secret ${name} has no valid key. ${expectedContent}`);
  return {
    kind: "present",
    name,
    current: wrappingKeyId(current),
    previous: previous === "" ? undefined : wrappingKeyId(previous),
  };
}

/** A refusal needs a person; anything else may pass. */
function describeFailure(what: string, failure: { readonly status?: number | undefined; readonly message: string }) {
  const isRefused = failure.status === 403 || failure.status === 422;
  return { kind: isRefused ? "missing" : "unknown", message: `${what}: ${failure.message}.` } as const;
}

const missing = (message: string) => ({ kind: "missing", message }) as const;
