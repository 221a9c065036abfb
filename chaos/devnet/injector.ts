/** Injects faults on the devnet: on links, by signals, and inside running processes (docs/operations/chaos.md). */

import { listPodsAndNodes } from "../../cli/chaos/cluster-snapshot.ts";
import type { Experiment } from "../../cli/chaos/experiment/parser.ts";
import { type Fault, type FaultKind, faultsOf, parseSteps } from "../../cli/chaos/experiment/steps.ts";
import type { FaultInjector } from "../../cli/chaos/injector-interface.ts";
import {
  type ClusterSnapshot,
  chooseByMode,
  selectorsOf,
  selectPods,
  unknownFields,
} from "../../cli/chaos/pod-selector.ts";
import { isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { createClockInjector, validateClockFault } from "./clock-faults.ts";
import { createDiskInjector, validateDiskFault } from "./disk-faults.ts";
import type { Devnet, Inject, SelectedPods, ValidateFault } from "./fault-types.ts";
import { createNetworkInjector, validateNetworkFault } from "./network-faults.ts";
import { createPodInjector, validatePodFault } from "./pod-faults.ts";

const componentLabel = "app.kubernetes.io/component";

const faultChecks: Readonly<Record<FaultKind, ValidateFault>> = {
  PodChaos: validatePodFault,
  NetworkChaos: validateNetworkFault,
  IOChaos: validateDiskFault,
  TimeChaos: validateClockFault,
  StressChaos: () => ["processes of one machine share its cores and memory: all of them would be stressed"],
};

/** Returns a message for each part of an experiment that the devnet cannot inject, whatever swarm it runs. */
export function validateForDevnet(experiment: Experiment): readonly string[] {
  const steps = parseSteps(experiment);
  if (typeof steps === "string") return [steps];
  return faultsOf(steps).flatMap((fault) => {
    const { kind, name, spec } = fault;
    const unknown = selectorsOf(spec)
      .flatMap(unknownFields)
      .map((field) => `selectors on one machine know no ${field}`);
    return [...faultChecks[kind](fault), ...unknown].map((why) => `${kind} ${name}: ${why}.`);
  });
}

export function createDevnetInjector(devnet: Devnet): FaultInjector {
  const injectors: Readonly<Record<FaultKind, Inject>> = {
    PodChaos: createPodInjector(devnet),
    NetworkChaos: createNetworkInjector(devnet),
    IOChaos: createDiskInjector(devnet),
    TimeChaos: createClockInjector(devnet),
    StressChaos: () => Promise.reject(new Error("StressChaos is refused before")),
  };

  return {
    name: `the devnet (${devnet.directory})`,
    async validate(experiment) {
      const steps = parseSteps(experiment);
      const early = validateForDevnet(experiment);
      if (typeof steps === "string" || early.length > 0) return early;
      const cluster = await listPodsAndNodes(devnet, experiment.spec);
      return faultsOf(steps).flatMap((fault) => validateSelection(fault, cluster));
    },
    async inject(fault) {
      return injectors[fault.kind](
        fault,
        selectFaultPods(fault, await listPodsAndNodes(devnet, fault.spec), Math.random),
      );
    },
  };
}

/** Returns the reasons why a fault cannot be applied to the pods that it selects. */
function validateSelection(fault: Fault, cluster: ClusterSnapshot): readonly string[] {
  const { kind, name } = fault;
  const { pods, targets } = selectFaultPods(fault, cluster, () => 0);
  if (pods.length === 0 || (kind === "NetworkChaos" && targets.length === 0))
    return [`${kind} ${name}: it selects no pod.`];
  if (kind === "PodChaos") return [];
  const components = kind === "IOChaos" ? ["validator", "archiver"] : ["validator"];
  const other = [...pods, ...targets].find(
    ({ metadata }) => !components.includes(metadata.labels?.[componentLabel] ?? ""),
  );
  if (other === undefined) return [];
  return [
    `${kind} ${name}: on the devnet it applies only to ${components.join("s and ")}s, not ${other.metadata.name}.`,
  ];
}

function selectFaultPods({ kind, spec }: Fault, cluster: ClusterSnapshot, random: () => number): SelectedPods {
  const select = (from: unknown) =>
    isRecord(from)
      ? chooseByMode(selectPods(from["selector"], cluster), textAt(from, "mode"), from["value"], random)
      : [];
  const pods = select(spec);
  if (kind !== "NetworkChaos") return { pods, targets: [] };
  // A NetworkChaos without a target affects every link of the selected pods.
  const allValidators = cluster.pods.filter(({ metadata }) => metadata.labels?.[componentLabel] === "validator");
  return { pods, targets: spec["target"] === undefined ? allValidators : select(spec["target"]) };
}
