/** What the operator carries out: rollouts, scaling, new keys and repairs. Each resolves with a description once it is done. */
import { randomBytes } from "node:crypto";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitCodes } from "../../../cli/output/exit-codes.ts";
import { readStatus, type ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { secrets, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { institutionKeys } from "../../../operator/objects/names.ts";
import { publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { findCondition, inStage, isIdle, isSteady } from "../../../testkit/swarm/status.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import { rolloutSpec } from "../target/manifest.ts";
import { kill } from "./pod-faults.ts";
import {
  choose,
  holdsWithin,
  inject,
  NoRecovery,
  podOfSeat,
  recoveryMs,
  type Scene,
  validatorVolume,
} from "./scene.ts";

export interface Change {
  readonly run: (scene: Scene) => Promise<string>;
  /** True if it takes a validator down, so that a fault of another would be one too many. */
  readonly needsAllValidators?: true;
  /** True if it spares the processes that a calm lets live long. */
  readonly fitsCalm?: true;
  /** Default: always. */
  readonly isPossible?: (scene: Scene) => boolean;
}

const size = { replicas: 4, gateway: { replicas: 2 } };
const dayMs = 86_400_000;
/** Gateways need up to three minutes to switch. After this, payments show that they have. */
const overlapSeconds = 300;
/** A large log is scrubbed in an hour, but all of it is read at a start. */
const scrubMs = 60_000;

const patchSpec = ({ target }: Scene, spec: object) => target.objects.patch(validatorSwarms, target.swarm, { spec });

/** Returns the first status that describes the newest spec and fits. Rejects with `NoRecovery` if none does in time. */
async function awaitStatus(scene: Scene, what: string, fits: (status: ValidatorSwarmStatus) => boolean) {
  const { objects, swarm } = scene.target;
  let status: ValidatorSwarmStatus | undefined;
  const hasFitted = await holdsWithin(scene, recoveryMs, async () => {
    const object = await objects.get(validatorSwarms, swarm).catch(() => undefined);
    const read = readStatus(object?.["status"]);
    status = read.kind === "ok" ? read.status : undefined;
    return status !== undefined && status.observedGeneration === object?.metadata.generation && fits(status);
  });
  if (hasFitted) return status!;
  const conditions = status?.conditions.map(({ type, reason, message }) => `${type} ${reason} ${message}`);
  throw new NoRecovery(`not in ${recoveryMs / 60_000} minutes: ${what}. ${conditions?.join("; ")}`);
}

const isReconciled = (status: ValidatorSwarmStatus) =>
  isSteady(status) && !status.disruptionLock && findCondition(status, "Reconciling")?.reason === "Reconciled";

/** True once every seat is back from a release that the spec still asks for. */
const isRejected = (status: ValidatorSwarmStatus) => Boolean(status.rollout?.rejected);

async function command({ target }: Scene, line: string): Promise<void> {
  const { code, stdout, stderr } = await target.cli(...line.split(" "));
  if (code !== 0) throw new Error(`swarm ${line}: ${stdout}${stderr}`);
}

/** Completes whatever a change has left, also in an earlier stretch, and waits until the operator has nothing to do. */
export async function settle(scene: Scene): Promise<void> {
  for (const [bic, { seed }] of Object.entries(scene.record.get("rotations") ?? {}))
    if (seed) await completeRotation(scene, bic, seed, true);
  await patchSpec(scene, { ...size, rollout: rolloutSpec });
  const isAtRest = (status: ValidatorSwarmStatus) =>
    (!status.rollout || isIdle(status)) && isReconciled(status) && scene.target.view.seats.length === size.replicas;
  const what = "the swarm is reconciled";
  if (!isRejected(await awaitStatus(scene, what, (status) => isAtRest(status) || isRejected(status)))) return;
  await patchSpec(scene, { image: scene.record.get("formerImage") ?? null });
  await awaitStatus(scene, what, isAtRest);
}

/** Resolves with the image once every seat has it. Faults may make the operator reject a good release. */
async function rollOut(scene: Scene, strategy: "BlueGreen" | "Rolling"): Promise<string> {
  const { target, record } = scene;
  const former = target.view.swarm.spec.image ?? null;
  const image = record.get("releases")!.images.find((each) => each !== former) ?? null;
  record.set("formerImage", former);
  await patchSpec(scene, { image, rollout: { strategy, rollbackWindowSeconds: 3_600 } });
  // A blue-green rollout is also idle while it waits to begin, and before the operator tries it again.
  const isDone = inStage(strategy === "BlueGreen" ? "Promoted" : "Idle");
  if (strategy === "Rolling") await awaitStatus(scene, "the rollout begins", (status) => !isDone(status));
  const status = await awaitStatus(scene, "the rollout ends", (now) => isDone(now) || isRejected(now));
  if (isRejected(status)) throw new Error(`the operator has gone back: ${status.rollout?.message}`);
  return image?.slice(0, 40) ?? "the operator's image";
}

const seatToReplace = (scene: Scene) =>
  scene.isCalm() ? scene.target.view.seats[0]! : choose(scene, scene.target.view.seats);

async function awaitSuccessor(scene: Scene, identity: string): Promise<void> {
  const isGone = () => scene.target.view.seats.every((seat) => seat.identity !== identity);
  await awaitStatus(scene, `${identity} has a successor`, isGone);
}

/** A netting writer needs a bank's previous key for a day, and the Secret has room for one. */
const banksToRotate = ({ record }: Scene) =>
  banks.filter((bic) => (record.get("rotations")?.[bic]?.time ?? 0) < Date.now() - dayMs);

/** `mayBeGranted`: an earlier attempt may have reached the chain, which then refuses this one. */
async function completeRotation(
  { target, record }: Scene,
  bic: string,
  seed: string,
  mayBeGranted: boolean,
): Promise<void> {
  const note = (pending: object) =>
    record.set("rotations", { ...record.get("rotations"), [bic]: { time: Date.now(), ...pending } });
  note({ seed });
  const secret = institutionKeys(target.swarm);
  const previous = await target.objects.read(secrets, secret, `${bic}.hex`);
  if (previous !== seed) {
    using folder = mkdtempDisposableSync(join(tmpdir(), "soak-"));
    const [keyFile, changeFile] = [join(folder.path, "key.hex"), join(folder.path, "change.yaml")];
    writeFileSync(keyFile, previous, { mode: 0o600 });
    writeFileSync(
      changeFile,
      JSON.stringify({ kind: "rotate-institution", bic, key: publicKeyOf(seed), overlapSeconds }),
    );
    const { code, stdout, stderr } = await target.cli(
      "governance",
      "order",
      target.swarm,
      "--sign",
      keyFile,
      "-f",
      changeFile,
    );
    // The next attempt would take another refusal for a grant, and give gateways a key that the chain does not know.
    if (code === exitCodes.refused && !mayBeGranted) note({ time: 0 });
    if (!stdout.includes("granted") && !(mayBeGranted && code === exitCodes.refused)) throw new Error(stdout + stderr);
    const stringData = { [`${bic}.hex`]: seed, [`${bic}.hex.previous`]: previous };
    await target.objects.patch(secrets, secret, { stringData });
  }
  note({});
}

export const changes = {
  rollout: { run: async (scene) => `blue-green to ${await rollOut(scene, "BlueGreen")}` },
  rollback: {
    async run(scene) {
      const image = await rollOut(scene, "BlueGreen");
      await command(scene, `rollout rollback ${scene.target.swarm}`);
      await awaitStatus(scene, "the former release is back", (status) => inStage("Idle")(status) && isRejected(status));
      return `blue-green to ${image}, and back`;
    },
  },
  "rolling-upgrade": { needsAllValidators: true, run: async (scene) => `to ${await rollOut(scene, "Rolling")}` },
  scale: {
    fitsCalm: true,
    async run(scene) {
      const replicas = choose(scene, [5, 6]);
      await patchSpec(scene, { replicas, gateway: { replicas: 3 } });
      await awaitStatus(
        scene,
        `${replicas} seats vote`,
        (status) => isReconciled(status) && scene.target.view.seats.length === replicas,
      );
      await settle(scene);
      return `to ${replicas} seats and 3 gateways, and back`;
    },
  },
  "rotate-seat-keys": {
    fitsCalm: true,
    async run(scene) {
      const { name, identity } = seatToReplace(scene);
      await command(scene, `replace ${name}`);
      await awaitSuccessor(scene, identity);
      return `replaced ${identity}`;
    },
  },
  "rotate-bank-key": {
    isPossible: (scene) => banksToRotate(scene).length > 0,
    async run(scene) {
      const bic = choose(scene, banksToRotate(scene));
      await completeRotation(scene, bic, randomBytes(32).toString("hex"), false);
      return `${bic} has a new key`;
    },
  },
  "damaged-disk": {
    needsAllValidators: true,
    fitsCalm: true,
    async run(scene) {
      const { name, identity } = seatToReplace(scene);
      const pod = podOfSeat(scene, name);
      const mistake = { filling: "random", maxOccurrences: 4, maxLength: 16 };
      const path = `${validatorVolume.volumePath}/log/*.log`;
      const fault = await inject(scene, pod, "IOChaos", { ...validatorVolume, action: "mistake", mistake, path });
      const isNoticed = () =>
        scene.target.view.state
          .seats()
          .every(({ seat, status }) => seat.identity !== identity || status?.storageCorrupt);
      if (!(await holdsWithin(scene, scrubMs, isNoticed).finally(fault.end))) {
        await kill(scene, podOfSeat(scene, name));
        // The damaged files may have been pruned meanwhile.
        if (!(await holdsWithin(scene, 3 * scrubMs, isNoticed))) throw new Error(`${fault.description}, unnoticed`);
      }
      await awaitSuccessor(scene, identity);
      return `${fault.description}, which was replaced`;
    },
  },
} satisfies Record<string, Change>;
