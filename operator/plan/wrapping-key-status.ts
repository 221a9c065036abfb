/** Reports whether validators' and archivers' volumes would open, and how far a rotation of their wrapping key has come. */
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { conditionOf } from "./checkpoints/status.ts";
import { isLocked, listNames, lockedMessage, lockedReason } from "./locked-volumes.ts";
import type { Snapshot } from "./observed-state-types.ts";

/** What the Secret with the wrapping key holds. The messages are sentences with its name. */
export type WrappingKeySecret =
  /** `current` and `previous` are ids of keys. */
  | { readonly kind: "present"; readonly name: string; readonly current: string; readonly previous: string | undefined }
  | { readonly kind: "missing"; readonly message: string }
  /** The API server did not answer. */
  | { readonly kind: "unknown"; readonly message: string };

type Observed = Pick<Snapshot, "pods" | "volumes" | "reports" | "conditions">;

/** An archiver's volume with wrapped keys. `zone`: "" for the main one. */
interface Archive {
  readonly name: string;
  readonly zone: string;
}

interface WrappingInput {
  readonly secret: WrappingKeySecret;
  readonly snapshot: Observed;
  readonly archives: readonly Archive[];
  readonly now: number;
}

/** Archivers report through the validators, so the key counts that most of those name. */
function reportOfArchive({ name, zone }: Archive, { reports }: Observed) {
  const ids = reports.map(({ archive }) => archive?.wrappingKeyIds?.[zone]);
  const wrappingKeyId = ids.find((id) => 2 * ids.filter((other) => other === id).length > ids.length);
  return { identity: name, wrappingKeyId };
}

const finding = (status: "True" | "False" | "Unknown", reason: string, message: string) => ({
  status,
  reason,
  message,
});

function judge({ secret, snapshot, archives }: WrappingInput) {
  if (secret.kind === "missing") return finding("False", "WrappingKeyMissing", secret.message);
  const locked = snapshot.pods.filter((pod) => isLocked(pod, snapshot)).map(({ name }) => name);
  if (locked.length > 0) return finding("False", lockedReason, lockedMessage(locked));
  if (secret.kind === "unknown") return finding("Unknown", "SecretNotRead", secret.message);
  const { name, current, previous } = secret;
  const reports = [...snapshot.reports, ...archives.map((archive) => reportOfArchive(archive, snapshot))];
  const strangers = reports.filter(({ wrappingKeyId: id }) => id && id !== current && id !== previous);
  if (strangers[0]) {
    const names = listNames(strangers.map(({ identity }) => identity));
    const message = `Secret ${name} lacks the key ${strangers[0].wrappingKeyId}, without which ${names} cannot start again. Put it back as wrapping.key.previous.`;
    return finding("False", "WrappingKeyWrong", message);
  }
  if (previous === undefined) return finding("True", "KeyPresent", `Secret ${name} has the key ${current}.`);
  // A volume whose process does not report may be wrapped under either key.
  const rotated = reports.filter(({ wrappingKeyId }) => wrappingKeyId === current);
  const waiting = [...snapshot.volumes, ...archives].filter((volume) =>
    rotated.every(({ identity }) => identity !== volume.name),
  );
  if (waiting.length === 0)
    return finding(
      "True",
      "Rotated",
      `The key ${current} wraps every volume. Remove wrapping.key.previous from Secret ${name}.`,
    );
  const names = listNames(waiting.map((volume) => volume.name));
  return finding("True", "Rotating", `Keep wrapping.key.previous until ${names} run and report the key ${current}.`);
}

/** Adds the condition WrappingKeyAvailable. */
export function withWrappingKey(status: ValidatorSwarmStatus, input: WrappingInput): ValidatorSwarmStatus {
  const { snapshot, now } = input;
  const value = { type: "WrappingKeyAvailable", ...judge(input) } as const;
  const condition = conditionOf(snapshot.conditions, value, status.observedGeneration, now);
  return { ...status, conditions: [...status.conditions, condition] };
}
