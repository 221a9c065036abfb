/**
 * Identities whose process cannot unwrap the keys on its volume. That is no loss, however long it lasts: the volume is
 * sound, and the identity votes again once the wrapping key is back.
 */
import { listNames } from "../../lib/list-names.ts";
import type { Pod, Snapshot } from "./observed-state-types.ts";

/** The validator's exit code for a wrapping key that is missing, wrong or unreachable. */
export const lockedExitCode = 10;
export const lockedReason = "VolumeLocked";

/** A learner is not ready before it is admitted, so only its report shows that it has recovered. */
const isLocked = (pod: Pod, { reports }: Pick<Snapshot, "reports">): boolean =>
  pod.endsLocked === true && reports.every(({ podUid }) => podUid !== pod.uid);

export const lockedMessage = (names: readonly string[]) =>
  `The wrapping key of ${listNames(names)} is missing, wrong or unreachable, so the signing keys on the volume cannot be decrypted: see wrapping-key-unusable in the log. Restore the key; no volume is replaced for this.`;

export interface LockFacts {
  readonly snapshot: Snapshot;
  readonly identities: readonly {
    readonly pod: Pod | undefined;
    readonly loss: { readonly due: boolean } | undefined;
  }[];
}

/** Says which identities are locked and still waited for; undefined if none is. */
export function describeLocked({ identities, snapshot }: LockFacts): string | undefined {
  const names = identities.flatMap(({ pod, loss }) => (pod && !loss?.due && isLocked(pod, snapshot) ? [pod.name] : []));
  return names.length === 0 ? undefined : lockedMessage(names);
}
