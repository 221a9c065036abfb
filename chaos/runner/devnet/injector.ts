/** Injects faults on one machine: on links, by signals, and inside running processes (docs/operations/chaos.md). */
import { isRecord, textAt } from "../../../operator/kube/objects.ts";
import type { Experiment } from "../experiment.ts";
import type { FaultInjector } from "../injector.ts";
import { look } from "../look.ts";
import { type Cluster, choose, matching, selectorsOf, unknownFields } from "../selector.ts";
import { type Fault, type FaultKind, faultsOf, stepsOf } from "../steps.ts";
import { clockFaults, refuseClock } from "./clock.ts";
import { diskFaults, refuseDisk } from "./disk.ts";
import type { Chosen, Inject, Machine, Refuse } from "./fault.ts";
import { networkFaults, refuseNetwork } from "./network.ts";
import { podFaults, refusePods } from "./pods.ts";

const componentLabel = "app.kubernetes.io/component";

const refusals: Readonly<Record<FaultKind, Refuse>> = {
  PodChaos: refusePods,
  NetworkChaos: refuseNetwork,
  IOChaos: refuseDisk,
  TimeChaos: refuseClock,
  StressChaos: () => ["processes of one machine share its cores and memory: all of them would be stressed"],
};

/** Sentences on the parts of an experiment that one machine cannot inject, whatever swarm it runs. */
export function machineRefusals(experiment: Experiment): readonly string[] {
  const steps = stepsOf(experiment);
  if (typeof steps === "string") return [steps];
  return faultsOf(steps).flatMap((fault) => {
    const { kind, name, spec } = fault;
    const unknown = selectorsOf(spec)
      .flatMap(unknownFields)
      .map((field) => `selectors on one machine know no ${field}`);
    return [...refusals[kind](fault), ...unknown].map((why) => `${kind} ${name}: ${why}.`);
  });
}

export function machineInjector(machine: Machine): FaultInjector {
  const injectors: Readonly<Record<FaultKind, Inject>> = {
    PodChaos: podFaults(machine),
    NetworkChaos: networkFaults(machine),
    IOChaos: diskFaults(machine),
    TimeChaos: clockFaults(machine),
    StressChaos: () => Promise.reject(new Error("StressChaos is refused before")),
  };

  return {
    name: `this machine (${machine.directory})`,
    async refusals(experiment) {
      const steps = stepsOf(experiment);
      const early = machineRefusals(experiment);
      if (typeof steps === "string" || early.length > 0) return early;
      const cluster = await look(machine);
      return faultsOf(steps).flatMap((fault) => missed(fault, cluster));
    },
    async inject(fault) {
      return injectors[fault.kind](fault, chosenBy(fault, await look(machine), Math.random));
    },
  };
}

/** Sentences on why a fault cannot reach the pods that it selects; none when it can. */
function missed(fault: Fault, cluster: Cluster): readonly string[] {
  const { kind, name } = fault;
  const { pods, targets } = chosenBy(fault, cluster, () => 0);
  if (pods.length === 0 || (kind === "NetworkChaos" && targets.length === 0))
    return [`${kind} ${name}: it selects no pod.`];
  const stranger = [...pods, ...targets].find(({ metadata }) => metadata.labels?.[componentLabel] !== "validator");
  return kind === "PodChaos" || stranger === undefined
    ? []
    : [`${kind} ${name}: on one machine it reaches validators alone, not ${stranger.metadata.name}.`];
}

function chosenBy({ kind, spec }: Fault, cluster: Cluster, random: () => number): Chosen {
  const take = (from: unknown) =>
    isRecord(from) ? choose(matching(from["selector"], cluster), textAt(from, "mode"), from["value"], random) : [];
  const pods = take(spec);
  if (kind !== "NetworkChaos") return { pods, targets: [] };
  // A NetworkChaos without a target affects every link of the selected pods.
  const everybody = cluster.pods.filter(({ metadata }) => metadata.labels?.[componentLabel] === "validator");
  return { pods, targets: spec["target"] === undefined ? everybody : take(spec["target"]) };
}
