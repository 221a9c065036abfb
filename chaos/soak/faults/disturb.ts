/**
 * Disturbs the swarm in three lanes that run side by side: faults of a validator, kills of other pods, and changes.
 * One validator of four may fail, so all faults of the first lane hit the same one until it has recovered.
 */
import type { InjectedFault } from "../../../cli/chaos/injector-interface.ts";
import { awaitSteadyState } from "../../../cli/chaos/steady-state.ts";
import { componentLabel, isReady } from "../../../cli/cluster/pods.ts";
import { createMutex } from "../../../lib/async/mutex.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { messageOf } from "../../../operator/kube/api-client.ts";
import { type Change, changes, settle } from "./changes.ts";
import { kill, validatorFaults } from "./pod-faults.ts";
import { choose, holdsWithin, NoRecovery, podOfSeat, recoveryMs, type Scene } from "./scene.ts";
import { shuffleKinds, wasMissed } from "./schedule.ts";

/** The components whose pods each kind kills. */
const kills = {
  "kill-gateway": ["gateway"],
  "kill-archiver": ["archiver"],
  "kill-netting": ["netting-writer", "netting-agent"],
};

const kindsOf = <Table extends object>(table: Table) => Object.keys(table) as (keyof Table & string)[];
export const faultKinds: readonly string[] = [validatorFaults, kills, changes].flatMap(Object.keys);
export const rolloutKinds: readonly string[] = ["rollout", "rollback", "rolling-upgrade"];

const longestHoldMs = 15_000;

/** Begins faults until `stop` aborts, and resolves when the swarm has recovered. `pauseMs`: mean pause of a lane. */
export async function disturb(
  scene: Scene,
  wanted: readonly string[],
  pauseMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { target, record, random, signal } = scene;
  const withValidators = createMutex();
  const draw = <Kind extends string>(kinds: readonly Kind[], needsStorm?: (kind: Kind) => boolean) =>
    shuffleKinds(
      kinds.filter((kind) => wanted.includes(kind)),
      record.faults(),
      random,
      needsStorm,
    );

  function noteFailure(error: unknown): void {
    if (error instanceof NoRecovery && !signal.aborted) record.addFinding("stalls", error.message);
  }

  /** Returns the function that ends the fault and records it. */
  async function begin(kind: string, start: () => Promise<InjectedFault>): Promise<() => Promise<void>> {
    const conclude = record.beginFault(kind);
    const miss = (error: unknown) => {
      noteFailure(error);
      conclude(signal.aborted ? "open" : "missed", messageOf(error));
    };
    const fault = await Promise.try(start).catch(miss);
    return async () => fault?.end().then(() => conclude("happened", fault.description), miss);
  }

  async function awaitValidators(): Promise<void> {
    const state = await awaitSteadyState(target.view, recoveryMs, signal);
    signal.throwIfAborted();
    if (state.kind !== "healthy") throw new NoRecovery(`the validators do not recover: ${state.reason}`);
  }

  async function hitValidator(): Promise<void> {
    const seat = choose(scene, target.view.seats).name;
    const mayKill = !scene.isCalm() || seat === target.view.seats[0]?.name;
    const possible = kindsOf(validatorFaults).filter((kind) => mayKill || kind !== "kill-validator");
    const drawn = draw(possible).slice(0, choose(scene, [1, 2, 2, 3]));
    if (drawn.length === 0 || stop.aborted) return;
    await awaitValidators();
    const ends = [];
    for (const kind of possible.filter((each) => drawn.includes(each) && !signal.aborted))
      ends.push(await begin(kind, () => validatorFaults[kind](scene, podOfSeat(scene, seat))));
    await sleep(random() * longestHoldMs, stop);
    for (const end of ends.reverse()) await end();
    await awaitValidators();
  }

  async function killOther(): Promise<void> {
    const [kind] = draw(kindsOf(kills).filter((each) => !scene.isCalm() || each === "kill-gateway"));
    if (!kind) return;
    const pods = () =>
      target
        .pods()
        .filter(({ metadata }) => kills[kind].includes(metadata.labels?.[componentLabel] ?? ""))
        .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
    // A Deployment gives a new pod a new name, so in a calm the youngest one is killed again.
    const youngest = () =>
      pods().toSorted((a, b) => `${b.metadata.creationTimestamp}`.localeCompare(`${a.metadata.creationTimestamp}`))[0]!;
    const awaitReady = async () => {
      if (!(await holdsWithin(scene, recoveryMs, () => pods().length > 0 && pods().every(isReady))))
        throw new NoRecovery(`not every ${kills[kind].join(" or ")} is ready again`);
    };
    await awaitReady();
    await (await begin(kind, () => kill(scene, scene.isCalm() ? youngest() : choose(scene, pods()))))();
    await awaitReady();
  }

  async function change(): Promise<void> {
    const table: Readonly<Record<string, Change>> = changes;
    const possible = kindsOf(table).filter((each) => table[each]!.isPossible?.(scene) ?? true);
    const needsStorm = (each: string) => !table[each]!.fitsCalm;
    const [kind] = draw(
      possible.filter((each) => !needsStorm(each) || !scene.isCalm()),
      needsStorm,
    );
    if (!kind) return;
    const { run, needsAllValidators } = table[kind]!;
    const carryOut = async () => {
      await (await begin(kind, async () => ({ description: await run(scene), end: async () => {} })))();
      await settle(scene);
    };
    const runsAlone = needsAllValidators || wasMissed(kind, record.faults());
    await (runsAlone ? withValidators(() => awaitValidators().then(carryOut)) : carryOut());
  }

  async function lane(step: () => Promise<void>): Promise<void> {
    for (await sleep(random() * pauseMs, stop); !stop.aborted; await sleep(2 * random() * pauseMs, stop))
      await step().catch(fail);
  }
  function fail(error: unknown): void {
    if (!signal.aborted) record.addFinding("stalls", messageOf(error));
  }

  // An earlier stretch may have left a rolling upgrade or a repair under way.
  await settle(scene).catch(fail);
  await Promise.all([lane(() => withValidators(hitValidator)), lane(killOther), lane(change)]);
}
