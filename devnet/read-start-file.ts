/** The file of `npm start`: one ValidatorSwarm, and any objects that name it, such as a SwarmExport. */
import { type Manifest, readManifests } from "../cli/swarms/read-manifest-files.ts";
import type { Problem } from "../operator/api/validation-errors.ts";
import { checkValidatorSwarm, type ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../operator/kube/kinds.ts";
import { defaultNamespace } from "./embedded-cluster.ts";

export type StartFile =
  /** `manifests` begin with the swarm's. */
  | { readonly kind: "ok"; readonly swarm: ValidatorSwarm; readonly manifests: readonly Manifest[] }
  | { readonly kind: "invalid"; readonly problems: readonly Problem[] };

export function readStartFile(file: string): StartFile {
  const { manifests, invalid } = readManifests([file], defaultNamespace);
  if (invalid.length > 0) return { kind: "invalid", problems: invalid.flatMap(({ problems }) => problems) };
  const [first, ...more] = manifests.filter(({ kind }) => kind === validatorSwarms);
  if (!first || more.length > 0)
    return { kind: "invalid", problems: [{ field: "", message: `${file} must have exactly one ValidatorSwarm.` }] };
  const checked = checkValidatorSwarm(first.object);
  if (checked.kind === "invalid") return checked;
  return { kind: "ok", swarm: checked.swarm, manifests: [first, ...manifests.filter((each) => each !== first)] };
}
