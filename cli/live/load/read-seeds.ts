import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { secrets } from "../../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { institutionKeys, operatorKeySecret } from "../../../operator/objects/names.ts";
import { noSignal, requestTimeoutMs } from "../../cluster/api-reads.ts";

type Seeds = ReadonlyMap<string, string>;

/** Returns the ed25519 seeds, hexadecimal, of institutions whose gateway runs here, by BIC. */
export async function readInstitutionSeeds(api: ApiClient, namespace: string, swarm: string): Promise<Seeds> {
  const files = await readSecret(api, namespace, institutionKeys(swarm));
  return new Map([...files].map(([file, seed]) => [file.replace(/\.hex$/, ""), seed]));
}

/** Also returns the operator's seed, under "". */
export async function readSeeds(api: ApiClient, namespace: string, swarm: string): Promise<Seeds> {
  const own = await readSecret(api, namespace, operatorKeySecret(swarm));
  return new Map([...(await readInstitutionSeeds(api, namespace, swarm)), ["", own.get("key") ?? ""]]);
}

/** Empty if the Secret cannot be read. */
async function readSecret(api: ApiClient, namespace: string, name: string): Promise<Seeds> {
  const path = pathOf(secrets, namespace, name);
  const answer = await api.request({ method: "GET", path, signal: noSignal, deadlineMs: requestTimeoutMs });
  const data = answer.kind === "ok" ? answer.body["data"] : undefined;
  const files = Object.entries(isRecord(data) ? data : {});
  return new Map(files.map(([file, text]) => [file, Buffer.from(String(text), "base64").toString().trim()]));
}
