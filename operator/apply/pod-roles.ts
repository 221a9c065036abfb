/** Labels each validator's pod with whether it holds a seat, for the swarm's Service and `kubectl get pods -L`. */
import { pods } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import { identityOf, roleLabel } from "../objects/names.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";

export async function labelRoles(
  { swarm, objects, writer, writes }: ApplyContext,
  holders: readonly { readonly name: string }[],
): Promise<EnsureResult> {
  let outcome: EnsureResult = ensured;
  for (const pod of objects.childrenOf(pods, idOf(swarm))) {
    const { name, labels, deletionTimestamp } = pod.metadata;
    const role = holders.some((holder) => holder.name === name) ? "validator" : "learner";
    if (!identityOf(pod) || deletionTimestamp !== undefined || labels?.[roleLabel] === role) continue;
    const written = await writer.merge(pods, pod, { metadata: { labels: { [roleLabel]: role } } });
    // The pod has been removed or replaced meanwhile.
    if (written.kind === "gone" || written.kind === "conflict") continue;
    const result = trackWrite(writes, idOf(swarm), pods, written);
    if (result.kind === "failed") return result;
    if (result.kind === "refused") outcome = result;
  }
  return outcome;
}
