/**
 * Keys for a trial, which the operator generates and stores in Secrets beside the swarm. The devnet always uses them,
 * and a cluster only for `spec.trialKeys`. Otherwise the keys' owners provide them (`apply/read-key-secrets.ts`).
 */
import { randomBytes, X509Certificate } from "node:crypto";
import { keyHashOf } from "../../protocol/bank-certificates.ts";
import {
  createProvidedKeys,
  type InstitutionKeys,
  type KeyRequest,
  type KeyResult,
  type Keys,
  missing,
  readSeed,
} from "../apply/read-key-secrets.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { secrets } from "../kube/kinds.ts";
import {
  isRecord,
  type JsonRecord,
  pathOf,
  readObject,
  type StoredObject,
} from "../kube/object-types-and-accessors.ts";
import { unownedMetadata, userMetadataPatch } from "../objects/metadata.ts";
import {
  delegateKey,
  institutionKeys,
  operatorKeySecret,
  swarmLabels,
  swarmOf,
  trialClientFiles,
} from "../objects/names.ts";
import { createAuthority, type IssuedCertificate } from "./authority.ts";

const deadlineMs = 10_000;

type Contents =
  | { readonly kind: "ok"; readonly data: Readonly<Record<string, string>> }
  | { readonly kind: "missing"; readonly reason: string };

/** Says whether the seeds that a Secret lacks may be generated. */
type Permission = (request: KeyRequest, secretExists: boolean) => boolean;

/** Keys in a cluster: those that their owners provide, unless the spec asks for trial keys. */
export function createClusterKeys(api: ApiClient, signal: AbortSignal): Keys {
  const provided = createProvidedKeys(api, signal);
  // A chain that exists would not know a new key, and a Secret that exists may be an administrator's.
  const trial = createTrialKeys(api, signal, ({ hasChain, spec }, exists) => !hasChain && !spec.restoreFrom && !exists);
  return {
    async operator(request) {
      const { swarm, spec, hasChain } = request;
      if (spec.trialKeys) await updateInheritedMetadata(api, signal, swarm);
      // Whoever may edit the spec must not make the operator create a Secret under a name of their choice.
      const isTrial = spec.trialKeys && !hasChain && spec.authority.keySecretName === undefined;
      return (isTrial ? trial : provided).operator(request);
    },
    institutions: (request, bics) => (request.spec.trialKeys ? trial : provided).institutions(request, bics),
  };
}

/** Gives the Secrets that the operator generated the swarm's `inheritedMetadata`. The next call repeats what failed. */
async function updateInheritedMetadata(api: ApiClient, signal: AbortSignal, swarm: StoredObject): Promise<void> {
  const { name, namespace } = swarm.metadata;
  for (const secret of [operatorKeySecret(name), institutionKeys(name)]) {
    const path = pathOf(secrets, namespace, secret);
    const found = await api.request({ method: "GET", path, signal, deadlineMs });
    const object = found.kind === "ok" ? readObject(secrets, found.body) : undefined;
    const metadata = object && swarmOf(object) === name && userMetadataPatch(swarm, object);
    if (!metadata) continue;
    const body = { type: "application/merge-patch+json", value: { metadata } } as const;
    await api.request({ method: "PATCH", path, body, signal, deadlineMs });
  }
}

/** Creates missing keys where `mayGenerate` allows it, and never replaces one, because a chain depends on them. */
export function createTrialKeys(api: ApiClient, signal: AbortSignal, mayGenerate: Permission = () => true): Keys {
  /** Returns the contents of a Secret with one seed for each name; missing seeds are created, and with them the trial client if it is wanted. */
  async function ensureSeeds(
    wanted: KeyRequest,
    secret: string,
    names: readonly string[],
    wantsClient = false,
  ): Promise<Contents> {
    const { name, namespace } = wanted.swarm.metadata;
    const path = pathOf(secrets, namespace, secret);
    const found = await api.request({ method: "GET", path, signal, deadlineMs });
    if (found.kind === "failed" && found.failure.status !== 404)
      return missing(`Secret ${secret} cannot be read: ${found.failure.message}.`);
    const data = found.kind === "ok" ? decodeSecretData(found.body["data"]) : {};
    const lacking = names.filter((each) => data[each] === undefined);
    const isAllowed = mayGenerate(wanted, found.kind === "ok");
    const makesClient = wantsClient && isAllowed && !wanted.hasChain && data[trialClientFiles.cert] === undefined;
    if (lacking.length === 0 && !makesClient) return { kind: "ok", data };
    if (!isAllowed)
      return missing(
        found.kind === "ok"
          ? `Secret ${secret} lacks ${lacking[0]}, and the operator adds no trial key to a Secret that exists. Add the key or, for a new chain, delete the Secret.`
          : `Secret ${secret} does not exist, and a chain would not know new trial keys. Copy it from the swarm whose chain you continue or restore.`,
      );
    const generated = {
      ...Object.fromEntries(lacking.map((each) => [each, newSecret(each)])),
      ...(makesClient && filesOfClient(await createTrialClient())),
    };
    const encoded = Object.fromEntries(
      Object.entries(generated).map(([key, text]) => [key, Buffer.from(text).toString("base64")]),
    );
    const body: JsonRecord =
      found.kind === "ok"
        ? { metadata: { resourceVersion: versionOf(found.body) }, data: encoded }
        : {
            apiVersion: "v1",
            kind: "Secret",
            type: "Opaque",
            // The Secret stays when the swarm is deleted, as its volumes do: there is no other copy.
            metadata: unownedMetadata(wanted.swarm, secret, swarmLabels(name, "gateway")),
            data: encoded,
          };
    const request =
      found.kind === "ok"
        ? ({ method: "PATCH", path, body: { type: "application/merge-patch+json", value: body } } as const)
        : ({
            method: "POST",
            path: pathOf(secrets, namespace),
            body: { type: "application/json", value: body },
          } as const);
    const written = await api.request({ ...request, signal, deadlineMs });
    return written.kind === "ok"
      ? { kind: "ok", data: { ...data, ...generated } }
      : missing(`Secret ${secret} cannot be written: ${written.failure.message}.`);
  }

  return {
    async operator(wanted): Promise<KeyResult> {
      const secret = wanted.spec.authority.keySecretName ?? operatorKeySecret(wanted.swarm.metadata.name);
      const found = await ensureSeeds(wanted, secret, ["key"]);
      if (found.kind === "missing") return found;
      const key = readSeed(found.data["key"] ?? "");
      return key ? { kind: "ok", key } : missing(invalidSeedMessage(secret, "key"));
    },
    async institutions(wanted, bics): Promise<InstitutionKeys> {
      const secret = institutionKeys(wanted.swarm.metadata.name);
      const found = await ensureSeeds(
        wanted,
        secret,
        bics.flatMap((bic) => [fileOf(bic), ...(bic === delegateKey ? [] : [`${bic}.webhook`])]),
        wanted.spec.genesis.institutions.some(({ access }) => access === undefined),
      );
      if (found.kind === "missing") return found;
      const keys = new Map(bics.map((bic) => [bic, readSeed(found.data[fileOf(bic)] ?? "")?.publicKey ?? ""]));
      const wrong = bics.find((bic) => keys.get(bic) === "");
      if (wrong !== undefined) return missing(invalidSeedMessage(secret, fileOf(wrong)));
      const client = found.data[trialClientFiles.cert];
      try {
        return { kind: "ok", keys, trialClient: client && keyHashOf(new X509Certificate(client)) };
      } catch {
        return missing(`Secret ${secret} holds no certificate in PEM under \`${trialClientFiles.cert}\`.`);
      }
    },
  };
}

/** Nothing renews it, so it is valid for as long as any trial may last. */
export const createTrialClient = (): Promise<IssuedCertificate> =>
  createAuthority({ subject: "CN=trial", validMs: 3_653 * 86_400_000, now: Date.now });

export const filesOfClient = ({ certificate, key }: IssuedCertificate) => ({
  [trialClientFiles.cert]: certificate,
  [trialClientFiles.key]: key,
});

const newSecret = (name: string) =>
  name.endsWith(".webhook") ? `whsec_${randomBytes(32).toString("base64")}\n` : `${randomBytes(32).toString("hex")}\n`;
const fileOf = (bic: string) => `${bic}.hex`;
const invalidSeedMessage = (secret: string, key: string) =>
  `Secret ${secret} holds no ed25519 seed under \`${key}\`: 64 hexadecimal digits are wanted.`;

function versionOf({ metadata }: JsonRecord): string {
  return isRecord(metadata) ? String(metadata["resourceVersion"]) : "";
}

function decodeSecretData(data: unknown): Readonly<Record<string, string>> {
  const entries = Object.entries(isRecord(data) ? data : {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(String(value), "base64").toString("utf8")]),
  );
}
