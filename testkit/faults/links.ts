/** Partitions and delays between the members of a swarm that was started with `linked`. */

import { linkRulesSuffix } from "../../devnet/links/link-rules.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import type { Swarm } from "../swarm/swarm.ts";

/** `rules`: as in `devnet/links/link-rules.ts`, like `{ "any.us-east": "cut" }`. Disposing the result heals the links. */
export async function setLinks(swarm: Swarm, rules: Readonly<Record<string, string>>): Promise<AsyncDisposable> {
  const name = `${swarm.name}${linkRulesSuffix}`;
  await swarm.objects.create(configMaps, name, { data: rules });
  return { [Symbol.asyncDispose]: async () => void (await swarm.objects.delete(configMaps, name)) };
}
