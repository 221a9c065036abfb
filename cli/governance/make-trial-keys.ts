/**
 * `swarm key make-trial FILE`: adds the missing keys to a swarm, for a trial. Read access to the namespace's Secrets exposes
 * these keys; institutions that move real money generate their own (docs/operations/on-call.md).
 */
import { randomBytes } from "node:crypto";
import { stringify } from "yaml";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import type { KubeObject } from "../../operator/kube/object-types-and-accessors.ts";
import { delegateKey, institutionKeys, operatorKeySecret } from "../../operator/objects/names.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { readManifests } from "../swarms/read-manifest-files.ts";

/** Writes YAML to standard output: the Secrets, then the swarm, then the file's other objects. Needs no API server. */
export function makeKeys(file: string, output: Output): ExitCode {
  const { manifests, invalid } = readManifests([file], "");
  const [object, ...moreSwarms] = manifests.filter(({ kind }) => kind === validatorSwarms).map((each) => each.object);
  const others = manifests.filter(({ kind }) => kind !== validatorSwarms).map((each) => each.object);
  const checked = checkValidatorSwarm(object);
  if (!object || moreSwarms.length > 0 || invalid.length > 0 || checked.kind === "invalid") {
    output.error(`${file} is not one valid ValidatorSwarm: swarm apply --dry-run says what is wrong.`);
    return exitCodes.usage;
  }
  const { name, namespace = "" } = object.metadata;
  const { authority } = checked.swarm.spec;
  // As it was written: the checked one has every default spelled out.
  const genesis: typeof checked.swarm.spec.genesis = Object(object["spec"]).genesis ?? {};
  const written = genesis.institutions ?? [];
  const seeds = new Map(written.filter(({ key }) => !key).map(({ bic }) => [bic, randomBytes(32)]));
  const institutions = written.map((institution) => {
    const seed = seeds.get(institution.bic);
    return seed ? { ...institution, key: publicKeyOf(seed) } : institution;
  });
  const delegateSeed = genesis.delegate && !genesis.delegate.key ? randomBytes(32) : undefined;
  const delegate = delegateSeed ? { ...genesis.delegate, key: publicKeyOf(delegateSeed) } : genesis.delegate;
  if (delegateSeed) seeds.set(delegateKey, delegateSeed);
  const files = [...seeds].map(([bic, seed]) => [`${bic}.hex`, seed.toString("hex")]);
  const objects = [
    ...(files.length > 0 ? [secret(namespace, institutionKeys(name), Object.fromEntries(files))] : []),
    secret(namespace, authority.keySecretName ?? operatorKeySecret(name), { key: randomBytes(32).toString("hex") }),
    {
      ...object,
      spec: { ...Object(object["spec"]), genesis: { ...genesis, institutions, ...(delegate && { delegate }) } },
    },
    ...others,
  ];
  output.line(objects.map((each) => stringify(each).trimEnd()).join("\n---\n"));
  return exitCodes.ok;
}

const publicKeyOf = (seed: Uint8Array) => Buffer.from(ed25519Signer(seed).publicKey).toString("hex");

const secret = (namespace: string, name: string, stringData: Readonly<Record<string, string>>): KubeObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace },
  stringData,
});
