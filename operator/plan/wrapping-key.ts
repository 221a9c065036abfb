/** Judges whether validators' and archivers' volumes would open, and how far a rotation of their wrapping key has come. */
import { listNames } from "../../lib/list-names.ts";
import { describeLocked, type LockFacts, lockedReason } from "./locked-volumes.ts";
import type { Condition, Snapshot } from "./observed-state-types.ts";

/** The value of the condition WrappingKeyAvailable. */
export type KeyFinding = Pick<Condition, "status" | "reason" | "message">;

const finding = (status: KeyFinding["status"], reason: string, message: string) => ({ status, reason, message });

/** Says why a validator that stops now might not start again; undefined if it would. An unread Secret counts too. */
export const keyObstacle = ({ wrappingKey }: { readonly wrappingKey: KeyFinding | undefined }) =>
  wrappingKey?.status === "True" ? undefined : wrappingKey;

/** Archivers report through the validators, so the key counts that most of those name. */
function reportsOfArchives({ reports, wrappedArchives = [] }: Snapshot) {
  return wrappedArchives.map(({ name, zone }) => {
    const ids = reports.map(({ archive }) => archive?.wrappingKeyIds?.[zone]);
    const wrappingKeyId = ids.find((id) => 2 * ids.filter((other) => other === id).length > ids.length);
    return { identity: name, wrappingKeyId };
  });
}

/** Returns undefined if no Secret is looked at, and no volume is locked. */
export function judgeWrappingKey({ snapshot, identities }: LockFacts): KeyFinding | undefined {
  const secret = snapshot.wrappingKey;
  if (secret?.kind === "missing") return finding("False", "WrappingKeyMissing", secret.message);
  const locked = describeLocked({ snapshot, identities });
  if (locked) return finding("False", lockedReason, locked);
  if (!secret) return undefined;
  if (secret.kind === "unknown") return finding("Unknown", "SecretNotRead", secret.message);
  const { name, current, previous } = secret;
  const reports = [...snapshot.reports, ...reportsOfArchives(snapshot)];
  const strangers = reports.filter(({ wrappingKeyId: id }) => id && id !== current && id !== previous);
  if (strangers[0]) {
    const names = listNames(strangers.map(({ identity }) => identity));
    const message = `Secret ${name} lacks the key ${strangers[0].wrappingKeyId}, without which ${names} cannot start again. Put it back as wrapping.key.previous.`;
    return finding("False", "WrappingKeyWrong", message);
  }
  if (previous === undefined) return finding("True", "KeyPresent", `Secret ${name} has the key ${current}.`);
  // A volume whose process does not report may be wrapped under either key.
  const rotated = reports.filter(({ wrappingKeyId }) => wrappingKeyId === current);
  const volumes = [...snapshot.volumes, ...(snapshot.wrappedArchives ?? [])];
  const waiting = volumes.filter((volume) => rotated.every(({ identity }) => identity !== volume.name));
  if (waiting.length === 0)
    return finding(
      "True",
      "Rotated",
      `The key ${current} wraps every volume. Remove wrapping.key.previous from Secret ${name}.`,
    );
  const names = listNames(waiting.map((volume) => volume.name));
  return finding("True", "Rotating", `Keep wrapping.key.previous until ${names} run and report the key ${current}.`);
}
