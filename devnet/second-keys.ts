/** Gives a devnet's operator, institutions and delegate second keys, before the operator generates plain ones. */
import { generateKeyFile } from "../lib/keys/hybrid.ts";
import { secrets } from "../operator/kube/kinds.ts";
import { pathOf } from "../operator/kube/object-types-and-accessors.ts";
import { delegateKey, institutionKeys, operatorKeySecret } from "../operator/objects/names.ts";
import type { EmbeddedCluster } from "./embedded-cluster.ts";

export async function createSecondKeys(
  cluster: EmbeddedCluster,
  swarm: string,
  bics: readonly string[],
): Promise<void> {
  const filesOf = {
    [institutionKeys(swarm)]: [...bics, delegateKey].map((holder) => `${holder}.hex`),
    [operatorKeySecret(swarm)]: ["key"],
  };
  for (const [name, files] of Object.entries(filesOf)) {
    const data = Object.fromEntries(files.map((file) => [file, btoa(generateKeyFile())]));
    const answer = await cluster.api("administrator").request({
      method: "POST",
      path: pathOf(secrets, cluster.namespace),
      body: { type: "application/json", value: { apiVersion: "v1", kind: "Secret", metadata: { name }, data } },
      signal: new AbortController().signal,
      deadlineMs: 10_000,
    });
    if (answer.kind === "failed") throw new Error(answer.failure.message);
  }
}
