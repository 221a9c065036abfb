/** Reads keys: the operator's own, and institutions' public keys that a spec leaves out. */

import { hybridSigner } from "../../lib/keys/hybrid.ts";
import { parseReference } from "../../lib/keys/key-reference-parser.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { secrets } from "../kube/kinds.ts";
import { pathOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { delegateKey, operatorKeySecret } from "../objects/names.ts";
import type { OperatorKey } from "../observe/validator-client-interface.ts";

export type KeyResult =
  | { readonly kind: "ok"; readonly key: OperatorKey }
  /** A sentence with the Secret's name. */
  | { readonly kind: "missing"; readonly reason: string };

/** Public keys by BIC, and the hash of the trial client's if there is one. All hexadecimal. */
export type InstitutionKeys =
  | { readonly kind: "ok"; readonly keys: ReadonlyMap<string, string>; readonly trialClient?: string | undefined }
  /** A sentence that names the institution. */
  | { readonly kind: "missing"; readonly reason: string };

/** The swarm whose keys are wanted. */
export interface KeyRequest {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  /** Whether its genesis exists, so that a chain already depends on its keys. */
  readonly hasChain: boolean;
}

/** Source of keys, provided by the platform. */
export interface Keys {
  /** The operator's own key for this swarm. */
  readonly operator: (request: KeyRequest) => Promise<KeyResult>;
  /** Public keys of institutions whose keys the spec leaves out. */
  readonly institutions: (request: KeyRequest, bics: readonly string[]) => Promise<InstitutionKeys>;
}

const deadlineMs = 10_000;

/** Parses a key file with one or two seeds, as Secrets hold it; undefined when the text is not one. */
export function readSeed(text: string): OperatorKey | undefined {
  const read = parseReference(text);
  if (read.kind !== "ok" || read.reference.kind !== "seed") return undefined;
  const { seed, secondSeed } = read.reference;
  return { seed, secondSeed, publicKey: Buffer.from(hybridSigner(seed, secondSeed).publicKey).toString("hex") };
}

/** Offers trial keys, with a leading space, where the operator would generate them; otherwise empty. */
const offerTrialKeys = ({ spec, hasChain }: KeyRequest) =>
  hasChain || spec.restoreFrom || spec.authority.keySecretName !== undefined
    ? ""
    : " For a trial, set spec.trialKeys: true instead, and the operator generates all keys.";

/**
 * Keys that their owners provide. An administrator creates the operator's Secret; institutions' public keys must be in
 * the spec, because institutions hold their own keys.
 */
export function createProvidedKeys(api: ApiClient, signal: AbortSignal): Keys {
  return {
    async operator(request) {
      const { swarm, spec, hasChain } = request;
      const secret = spec.authority.keySecretName ?? operatorKeySecret(swarm.metadata.name);
      const path = pathOf(secrets, swarm.metadata.namespace, secret);
      const answer = await api.request({ method: "GET", path, signal, deadlineMs });
      if (answer.kind === "failed") {
        const { status, message } = answer.failure;
        if (status !== 404) return missing(`Secret ${secret}, with the operator's key, cannot be read: ${message}.`);
        const advice = hasChain
          ? "Without its key the operator cannot replace validators. Restore it from a backup."
          : `Create it with the operator's signing key, an ed25519 seed of 64 hexadecimal digits, under \`key\`.${offerTrialKeys(request)}`;
        return missing(`Secret ${secret} does not exist. ${advice}`);
      }
      const key = readSeed(Buffer.from(textAt(answer.body["data"], "key"), "base64").toString("utf8"));
      return key
        ? { kind: "ok", key }
        : missing(`Secret ${secret} holds no ed25519 seed under \`key\`: 64 hexadecimal digits are needed.`);
    },
    institutions: async (request, [bic]) =>
      bic === undefined
        ? { kind: "ok", keys: new Map() }
        : missing(
            `${bic === delegateKey ? "spec.genesis.delegate" : `spec.genesis.institutions: ${bic}`} has no key. Add its ed25519 public key as \`key\`.${offerTrialKeys(request)}`,
          ),
  };
}

/** The result for a key that cannot be had. `reason` is a sentence. */
export const missing = (reason: string) => ({ kind: "missing", reason }) as const;
