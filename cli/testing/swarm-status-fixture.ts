/** The quickstart's swarm as an operator reports it, with its pods. */
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import { type Cluster, podResource, swarmResource } from "./api-server-fixture.ts";

export const quickstartFile: string = join(import.meta.dirname, "../../manifests/quickstart.yaml");
export const quickstart = (): JsonObject => parse(readFileSync(quickstartFile, "utf8"));
/** The quickstart's spec, with regions heavy enough for several seats each. */
export const scalableQuickstart = (): JsonObject => {
  const manifest: { spec: { regions: { weight: number }[] } } & JsonObject = parse(
    readFileSync(quickstartFile, "utf8"),
  );
  for (const region of manifest.spec.regions) region.weight = 12;
  return manifest;
};
export const regions = ["eu-west", "us-east", "ap-south", "eu-north"] as const;

const since = "2030-01-01T00:00:00Z";

export function condition(type: string, status: "True" | "False", reason: string, message: string): JsonObject {
  return { type, status, reason, message, observedGeneration: 1, lastTransitionTime: since };
}

export function seat(region: string, fields: JsonObject = {}, n = 0): JsonObject {
  const name = `quickstart-${region}-${n}`;
  return { name, region, power: 1, role: "validator", voting: "yes", identity: `${name}-g1`, generation: 1, ...fields };
}

/** A status in which every seat votes. */
export function healthyStatus(fields: JsonObject = {}): JsonObject {
  return {
    observedGeneration: 1,
    conditions: [
      condition("Ready", "True", "AllSeatsVoting", "Every seat here votes, and 4 of 4 voting power is online."),
      condition("Reconciling", "False", "Reconciled", "The swarm matches the spec."),
    ],
    replicas: 4,
    selector: "",
    chainId: "ab".repeat(32),
    epoch: 3,
    power: { total: 4, available: 4, fault: 1, faultBudgetLeft: 1 },
    seats: regions.map((region) => seat(region)),
    ...fields,
  };
}

export function pod(seatName: string, generation: number, fields: JsonObject = {}): JsonObject {
  return {
    metadata: {
      labels: {
        "app.kubernetes.io/name": "validator-swarm",
        "app.kubernetes.io/instance": "quickstart",
        "app.kubernetes.io/component": seatName === "" ? "gateway" : "validator",
        ...(seatName === "" ? {} : { "validatorswarm.io/seat": seatName }),
        "validatorswarm.io/generation": String(generation),
      },
    },
    spec: { nodeName: "node-1" },
    status: {
      phase: "Running",
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [
        { name: "a-proxy", restartCount: 9, state: { running: {} } },
        { name: seatName === "" ? "gateway" : "validator", restartCount: 0, state: { running: {} } },
      ],
    },
    ...fields,
  };
}

/** Creates the swarm, its validators' pods and a gateway's pod. */
export function putQuickstart(cluster: Cluster, status: JsonObject = healthyStatus()): void {
  cluster.put(swarmResource, "quickstart", { ...quickstart(), kind: "ValidatorSwarm", status });
  for (const region of regions) {
    const name = `quickstart-${region}-0`;
    cluster.put(podResource, `${name}-g1`, pod(name, 1));
  }
  cluster.put(podResource, "quickstart-gateway-7f9c-x2x", pod("", 0));
}

/** Turns the cluster into a devnet, whose pods' ports are reachable. */
export function markAsDevnet({ home }: Cluster): void {
  mkdirSync(join(home.path, ".swarm"));
  copyFileSync(join(home.path, ".kube", "config"), join(home.path, ".swarm", "kubeconfig"));
}

/** Gives the pod this address, and its container these ports. */
export function setPodPorts(
  cluster: Cluster,
  name: string,
  ports: Readonly<Record<string, number>>,
  ip = "127.0.0.1",
): void {
  const list = Object.entries(ports).map(([port, containerPort]) => ({ name: port, containerPort }));
  cluster.put(podResource, name, {
    spec: { containers: [{ name: "clients" in ports ? "gateway" : "validator", ports: list }] },
    status: { podIP: ip },
  });
}
