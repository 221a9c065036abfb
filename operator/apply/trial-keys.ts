/**
 * Keys for a trial, which the operator generates and stores in Secrets beside the swarm. The devnet always uses them,
 * and a cluster only for `spec.trialKeys`. Otherwise the keys' owners provide them (`read-key-secrets.ts`).
 */
import { randomBytes } from "node:crypto";
import type { ApiClient } from "../kube/api-client.ts";
import { secrets } from "../kube/kinds.ts";
import { isRecord, type JsonRecord, pathOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { delegateKey, institutionKeys, operatorKeySecret, swarmLabels } from "../objects/names.ts";
import {
  createProvidedKeys,
  hasChain,
  type InstitutionKeys,
  type KeyResult,
  type Keys,
  readSeed,
} from "./read-key-secrets.ts";

const deadlineMs = 10_000;

type Contents =
  | { readonly kind: "ok"; readonly data: Readonly<Record<string, string>> }
  | { readonly kind: "missing"; readonly reason: string };

/** Keys in a cluster: those that their owners provide, unless the spec asks for trial keys. */
export function createClusterKeys(api: ApiClient, signal: AbortSignal): Keys {
  const provided = createProvidedKeys(api, signal);
  const generated = createTrialKeys(api, signal);
  return {
    operator(swarm, spec) {
      // A chain that has started would not know a new key. And an editor must not make the operator write to a Secret
      // of the editor's choice.
      const generates = spec.trialKeys && !hasChain(swarm) && spec.authority.keySecretName === undefined;
      return (generates ? generated : provided).operator(swarm, spec);
    },
    institutions: (swarm, spec, bics) => (spec.trialKeys ? generated : provided).institutions(swarm, spec, bics),
  };
}

/** Creates missing keys and never replaces existing ones, because a chain depends on them. */
export function createTrialKeys(api: ApiClient, signal: AbortSignal): Keys {
  /** Returns the contents of a Secret with one seed for each name; missing seeds are created. */
  async function ensureSeeds(swarm: StoredObject, secret: string, names: readonly string[]): Promise<Contents> {
    const { name, namespace } = swarm.metadata;
    const path = pathOf(secrets, namespace, secret);
    const found = await api.request({ method: "GET", path, signal, deadlineMs });
    if (found.kind === "failed" && found.failure.status !== 404)
      return missing(`Secret ${secret} cannot be read: ${found.failure.message}.`);
    const data = found.kind === "ok" ? decodeSecretData(found.body["data"]) : {};
    const lacking = names.filter((each) => data[each] === undefined);
    if (lacking.length === 0) return { kind: "ok", data };
    const generated = Object.fromEntries(lacking.map((each) => [each, newSecret(each)]));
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
            metadata: { name: secret, labels: swarmLabels(name, "gateway") },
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
    async operator(swarm, { authority }): Promise<KeyResult> {
      const secret = authority.keySecretName ?? operatorKeySecret(swarm.metadata.name);
      const found = await ensureSeeds(swarm, secret, ["key"]);
      if (found.kind === "missing") return found;
      const key = readSeed(found.data["key"] ?? "");
      return key ? { kind: "ok", key } : missing(invalidSeedMessage(secret, "key"));
    },
    async institutions(swarm, _, bics): Promise<InstitutionKeys> {
      const secret = institutionKeys(swarm.metadata.name);
      const found = await ensureSeeds(
        swarm,
        secret,
        bics.flatMap((bic) => [fileOf(bic), ...(bic === delegateKey ? [] : [`${bic}.webhook`])]),
      );
      if (found.kind === "missing") return found;
      const keys = new Map(bics.map((bic) => [bic, readSeed(found.data[fileOf(bic)] ?? "")?.publicKey ?? ""]));
      const wrong = bics.find((bic) => keys.get(bic) === "");
      return wrong === undefined ? { kind: "ok", keys } : missing(invalidSeedMessage(secret, fileOf(wrong)));
    },
  };
}

const newSecret = (name: string) =>
  name.endsWith(".webhook") ? `whsec_${randomBytes(32).toString("base64")}\n` : `${randomBytes(32).toString("hex")}\n`;
const fileOf = (bic: string) => `${bic}.hex`;
const missing = (reason: string) => ({ kind: "missing", reason }) as const;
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
