/** Judges a need by the API server's answer, and a new chain's keys by its spec. No message quotes a Secret's content. */

import { parseReference } from "../../lib/keys/key-reference-parser.ts";
import { listNames } from "../../lib/list-names.ts";
import { isSampleKey } from "../api/sample-keys.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { readSeed } from "../apply/read-key-secrets.ts";
import type { ApiResponse } from "../kube/api-client.ts";
import { arrayAt, type JsonRecord, pathOf, textAt } from "../kube/object-types-and-accessors.ts";
import { checkFoundingGovernors } from "../sites/founding-governors.ts";
import { type Need, titleOf } from "./list.ts";

export interface Check {
  /** Such as `Secret gateway-server`. */
  readonly subject: string;
  /** `wrong`: it exists, but cannot serve. `unknown`: it could not be checked. */
  readonly result: "ok" | "missing" | "wrong" | "unknown";
  /** What was found, in sentences that follow the subject and a colon. */
  readonly message: string;
  /** What to do, in sentences; "" if nothing. */
  readonly remedy: string;
}

/** Returns the path to read for a need. For the default StorageClass it is that of the list. */
export const pathOfNeed = ({ kind, name }: Need, namespace: string | undefined): string =>
  pathOf(kind, kind.namespaced ? namespace : undefined, name || undefined);

/** `hasChain`: whether the need's public keys come from the chain, and not from the spec. */
export function checkNeed(need: Need, answer: ApiResponse, hasChain: boolean): Check {
  const subject = titleOf(need);
  const usedBy = `Used by: ${need.usedBy.join(", ")}.`;
  if (answer.kind === "failed" && answer.failure.status !== 404) {
    const message = `It cannot be read: ${answer.failure.message}.`;
    return { subject, result: "unknown", message, remedy: "" };
  }
  if (answer.kind === "failed" || (need.name === "" && !arrayAt(answer.body, "items").some(isDefaultClass))) {
    const keys = need.keys.length > 0 ? ` It needs ${need.keys.join(", ")}.` : "";
    return { subject, result: "missing", message: `It does not exist.${keys} ${usedBy}`, remedy: howToCreate(need) };
  }
  const lacking = need.keys.filter((key) => contentOf(answer.body, key) === "");
  const keys = judgeSigningKeys(need, answer.body, hasChain);
  if (lacking.length === 0) return { subject, ...(keys ?? { result: "ok", message: usedBy, remedy: "" }) };
  const also = keys?.result === "wrong" ? [keys] : [];
  return {
    subject,
    result: "missing",
    message: [`It lacks ${lacking.join(", ")}.`, ...also.map(({ message }) => message), usedBy].join(" "),
    remedy: ["Add what it lacks, and keep its other keys.", ...also.map(({ remedy }) => remedy)].join(" "),
  };
}

const contentOf = (object: JsonRecord, key: string) => textAt(object["data"], key) || textAt(object["binaryData"], key);

const isDefaultClass = (item: unknown) =>
  textAt(Object(item).metadata?.annotations, "storageclass.kubernetes.io/is-default-class") === "true";

function howToCreate({ kind, name, keys }: Need): string {
  const files = keys.map((key) => ` --from-file=${key}`).join("");
  if (name === "") return "Name a class in the spec's storageClassName, or make one the cluster's default.";
  if (name.endsWith("-webhooks")) return "Apply manifests/webhooks.yaml, with this name.";
  switch (kind.kind) {
    case "Secret":
      if (keys.join() === "tls.crt,tls.key") return `kubectl create secret tls ${name} --cert=FILE --key=FILE`;
      return keys.length > 0 ? `kubectl create secret generic ${name}${files}` : "Create it, or correct its name.";
    case "ConfigMap":
      return `kubectl create configmap ${name}${files || " --from-file=FILE"}`;
    case "ServiceAccount":
      return `kubectl create serviceaccount ${name}`;
    default:
      return `Have the cluster's administrator create it, or name one that \`kubectl get ${kind.plural}\` lists.`;
  }
}

/** Returns undefined if every signing key that is there is the right one, or a new chain will register it as it is. */
function judgeSigningKeys(need: Need, secret: JsonRecord, hasChain: boolean): Omit<Check, "subject"> | undefined {
  const present = [...need.signingKeys].filter(([key]) => contentOf(secret, key) !== "");
  const verdicts = Map.groupBy(present, ([key, publicKey]) =>
    judgeKey(Buffer.from(contentOf(secret, key), "base64").toString("utf8"), publicKey),
  );
  const sentence = (verdict: ReturnType<typeof judgeKey>, text: string) => {
    const keys = verdicts.get(verdict)?.map(([key]) => key);
    return keys ? [`${text} ${listNames(keys)}.`] : [];
  };
  const faults = [
    ...sentence("invalid", "There is no valid key under"),
    ...sentence("other", `It has another key than ${hasChain ? "the chain" : "spec.genesis"} names under`),
  ];
  const remedy = hasChain
    ? "Restore the key from a backup, or finish its rotation (docs/operations/on-call.md#rotate-keys)."
    : "Put the right key there, or its public key into the spec: `kubectl swarm key public FILE` prints it.";
  if (faults.length > 0) return { result: "wrong", message: faults.join(" "), remedy };
  const doubts = [
    ...sentence("device", "Only a device knows the public key of"),
    ...(hasChain ? sentence("uncompared", "The chain's key could not be read for") : []),
  ];
  const compare = "Check by hand what `kubectl swarm key public FILE` prints for each.";
  return doubts.length === 0 ? undefined : { result: "unknown", message: doubts.join(" "), remedy: compare };
}

function judgeKey(text: string, publicKey: string | undefined): "fits" | "invalid" | "other" | "device" | "uncompared" {
  if (parseReference(text).kind === "invalid") return "invalid";
  if (publicKey === undefined) return "uncompared";
  const seed = readSeed(text);
  if (!seed) return "device";
  return seed.publicKey === publicKey ? "fits" : "other";
}

/**
 * Checks the public keys with which the chain of this name would be founded at `now` (ms since the Unix epoch). A
 * placeholder among them, or a governor's key that cannot sign, could never be taken back.
 */
export function checkGenesisKeys(spec: ValidatorSwarmSpec, name: string, now: number): readonly Check[] {
  const { genesis, site, trialKeys, restoreFrom } = spec;
  // A restored chain has the keys of its checkpoint.
  if (restoreFrom) return [];
  const keys = [
    ...genesis.governance.keys.map((key, i) => ({ holder: `governance key ${i + 1}`, key })),
    ...genesis.institutions.map(({ bic, key }) => ({ holder: bic, key })),
    ...(genesis.delegate ? [{ holder: "the delegate", key: genesis.delegate.key }] : []),
    ...[site?.owner ?? genesis.keyApproval?.owner ?? []].flat().map((key) => ({ holder: "the owner", key })),
  ];
  const unset = keys.filter(({ key }) => (key === undefined ? !trialKeys : isSampleKey(key)));
  const subject = "public keys in the spec";
  if (unset.length === 0) {
    const unproven = checkFoundingGovernors(genesis.governance, name, now);
    if (unproven === "") return [{ subject, result: "ok", message: "None is a sample's placeholder.", remedy: "" }];
    const remedy = "`kubectl swarm key fill` on the manifest adds the missing proofs of the keys beside it.";
    return [{ subject, result: "missing", message: unproven, remedy }];
  }
  const message = `There is none, or only a sample's placeholder, for ${unset.map(({ holder }) => holder).join(", ")}.`;
  const remedy =
    "Enter the keys that their holders have made. `kubectl swarm key fill` on the manifest makes all but the owner's.";
  return [{ subject, result: "missing", message, remedy }];
}
