/** A swarm as its extensions see it, from the operator's caches. */
import { failed, inProgress, type Progress } from "../api/progress.ts";
import { readStatus } from "../api/status.ts";
import { checkValidatorSwarm } from "../api/validator-swarm.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps, persistentVolumeClaims, validatorSwarms } from "../kube/kinds.ts";
import { type ObjectId, objectId } from "../kube/object-types-and-accessors.ts";
import type { FollowerInput } from "../objects/archiver.ts";
import { genesisName } from "../objects/names.ts";
import { type ClientInput, identitiesOf } from "../objects/validator-list.ts";
import { readVolume } from "../objects/volume.ts";
import { startingAnchor } from "../sites/anchor.ts";
import { readDirectory } from "../sites/records.ts";
import { readGenesis } from "../sites/stored-genesis.ts";

export interface RunningSwarm extends FollowerInput, ClientInput {
  readonly kind: "running";
  /** Why nothing may be changed for now; what runs goes on. */
  readonly hold: Progress | undefined;
}

export type SwarmView =
  | RunningSwarm
  /** It does not exist, or is being deleted. */
  | { readonly kind: "absent" }
  /** It exists, but nothing can be built from it. */
  | { readonly kind: "unusable"; readonly progress: Progress };

export function viewSwarm(run: Run, id: ObjectId): SwarmView {
  const { objects } = run;
  const swarm = objects.get(validatorSwarms, id);
  if (!swarm || swarm.metadata.deletionTimestamp !== undefined) return { kind: "absent" };
  const { name, namespace } = swarm.metadata;
  const { status: written, ...document } = swarm;
  const checked = checkValidatorSwarm(document, true);
  const read = readStatus(written);
  const genesis = readGenesis(objects.get(configMaps, objectId(namespace, genesisName(name))), name);
  if (checked.kind === "invalid" || read.kind === "damaged" || genesis.kind === "damaged") {
    const message = `The operator cannot work on swarm ${name}, whose conditions say why.`;
    return { kind: "unusable", progress: failed("SwarmInvalid", message) };
  }
  if (genesis.kind === "none" || !read.status?.chainId)
    return { kind: "unusable", progress: inProgress("AwaitingChain", `The chain of swarm ${name} has not started.`) };
  const { spec } = checked.swarm;
  const volumes = objects.childrenOf(persistentVolumeClaims, id).flatMap((claim) => readVolume(claim) ?? []);
  return {
    kind: "running",
    swarm,
    spec,
    genesis: new TextDecoder().decode(genesis.value.document),
    anchor: startingAnchor({ run, object: swarm }),
    identities: volumes.map((volume) => volume.name).sort(),
    validators: identitiesOf(read.status).reachable,
    directory: readDirectory(swarm, objects),
    hold: whyHeld(name, spec.paused, spec.hibernate || !read.status.seatsOutdated),
  };
}

function whyHeld(swarm: string, isPaused: boolean, areSeatsKnown: boolean): Progress | undefined {
  if (isPaused) return inProgress("SwarmPaused", `Swarm ${swarm} is paused, so the operator changes nothing.`);
  if (areSeatsKnown) return undefined;
  return inProgress("AwaitingValidators", `The validators of swarm ${swarm} have not reported its newest epoch yet.`);
}
