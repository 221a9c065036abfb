/**
 * Commands that users give the operator through API objects, and their authors. Where the admission policy is in force
 * (`operator/cluster/record-author-admission-policy.ts`), the API server writes the user's name into an annotation. A field
 * manager's name proves nothing, because every client chooses its own.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { parseSubmissions } from "../api/governance-status.ts";
import { isRecord, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import {
  dateAnnotation,
  governanceAnnotation,
  orderedByAnnotation,
  replaceAnnotation,
  restartAnnotation,
  rolloutAnnotation,
  scheduledLabel,
} from "./names.ts";

/** Annotations that are commands, by the name under which the policy records their author. */
export const commandAnnotations = {
  rollout: rolloutAnnotation,
  replace: replaceAnnotation,
  restart: restartAnnotation,
  governance: governanceAnnotation,
  date: dateAnnotation,
} as const;
/** `deletion` has no author: the API server reports the deleting user to no policy and no object. */
type CommandSource = keyof typeof commandAnnotations | "spec" | "deletion";

export interface UserCommand {
  /** Unique among the current commands. A later command of the same kind replaces this one. */
  readonly kind: string;
  /** The command; differs each time it is issued. */
  readonly text: string;
  /** The object, and the part of it, that contains the command. */
  readonly object: StoredObject;
  readonly written: CommandSource;
}

export interface CommandAuthor {
  /** "" if unknown. */
  readonly by: string;
  readonly source: string;
}

/**
 * Returns a swarm's current commands; during deletion, only the deletion. `checkpoints` are its SwarmCheckpoints, and
 * `extensions` its exports and agents.
 */
export function readUserCommands(
  swarm: StoredObject,
  checkpoints: readonly StoredObject[],
  extensions: readonly StoredObject[] = [],
): readonly UserCommand[] {
  const { annotations = {}, generation = 1, deletionTimestamp } = swarm.metadata;
  // A deletion also raises the generation, which would look like another spec.
  if (deletionTimestamp !== undefined)
    return [{ kind: "deletion", text: "delete the swarm", object: swarm, written: "deletion" }];
  const annotated = Object.entries(commandAnnotations).flatMap(([name, annotation]): readonly UserCommand[] => {
    const value = annotations[annotation] ?? "";
    const kind = name as keyof typeof commandAnnotations;
    return value === ""
      ? []
      : [{ kind, text: `${kind} ${describeCommand(kind, value)}`, object: swarm, written: kind }];
  });
  const manual = checkpoints.filter(({ metadata: { labels } }) => labels?.[scheduledLabel] !== "true");
  return [
    { kind: "spec", text: `spec ${generation}: ${settingsOf(swarm["spec"])}`, object: swarm, written: "spec" },
    ...annotated,
    ...manual.map((object): UserCommand => {
      const { name, uid } = object.metadata;
      return { kind: `checkpoint.${uid}`, text: `checkpoint ${name}`, object, written: "spec" };
    }),
    ...extensions.map((object): UserCommand => {
      const { name, uid, generation = 1 } = object.metadata;
      const text = `${object.kind} ${name}, spec ${generation}: ${settingsOf(object["spec"])}`;
      return { kind: `extension.${uid}`, text, object, written: "spec" };
    }),
  ];
}

/** The author's governance transaction is the last one. It is named as in the trail's record of its submission. */
const describeCommand = (kind: keyof typeof commandAnnotations, value: string): string =>
  kind === "governance"
    ? bytesToHex(sha256(parseSubmissions(value).at(-1)?.bytes ?? new Uint8Array(0)))
    : value.slice(0, maxTextLength);
const maxTextLength = 900;

/** Returns the settings at the top of the spec that are single values, such as `replicas 7, paused true`. */
function settingsOf(spec: unknown): string {
  const settings = Object.entries(isRecord(spec) ? spec : {}).filter(([, value]) => typeof value !== "object");
  return settings
    .map(([name, value]) => `${name} ${value}`)
    .join(", ")
    .slice(0, maxTextLength);
}

/** `isStamped`: the policy is in force, so the annotation cannot be forged. */
export function authorOf({ object, written }: UserCommand, isStamped: boolean): CommandAuthor {
  const { annotations, generation = 1 } = object.metadata;
  const stamp = written === "spec" ? `spec ${generation} ` : `${written} `;
  const lines = (annotations?.[orderedByAnnotation] ?? "").split("\n");
  const line = isStamped ? lines.find((each) => each.startsWith(stamp)) : undefined;
  if (line !== undefined) return { by: line.slice(stamp.length), source: "the API server's admission" };
  const by = managerOf(object, written);
  return { by, source: by === "" ? "not known" : "field manager, not proven" };
}

/**
 * Returns the manager that last wrote this part of the object; "" if the server names none. Writes through the scale
 * subresource have no timestamp and may have been the last, so their manager is named too.
 */
function managerOf({ metadata }: StoredObject, written: CommandSource): string {
  if (written === "deletion") return "";
  const owners = (metadata.managedFields ?? []).filter((entry) => {
    const fields = isRecord(entry) ? entry["fieldsV1"] : undefined;
    if (written === "spec") return isRecord(fields) && "f:spec" in fields;
    const own = isRecord(fields) ? fields["f:metadata"] : undefined;
    const annotations = isRecord(own) ? own["f:annotations"] : undefined;
    return isRecord(annotations) && `f:${commandAnnotations[written]}` in annotations;
  });
  const newest = owners
    .map((entry) => textAt(entry, "time"))
    .sort()
    .at(-1);
  const last = owners.filter((entry) => ["", newest].includes(textAt(entry, "time")));
  return [...new Set(last.map((entry) => textAt(entry, "manager")))].join(" or ");
}
