/**
 * The operator takes a large swarm through a blue-green rollout. The reconciler, the ledger
 * and the devnet's API server, which enforces the CRD, are real. Pods and consensus are simulated.
 */

import { randomBytes, randomUUID } from "node:crypto";
import { beforeAll, expect } from "vitest";
import { createApiServer } from "../../../devnet/api-server/api-server.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { readQuickstart } from "../../../operator/api/testing/quickstart.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { startOperator } from "../../../operator/controller.ts";
import { systemClock as clock } from "../../../operator/kube/clock.ts";
import { configMaps, pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import { createMetrics } from "../../../operator/kube/metrics.ts";
import { type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import { identityOf, swarmLabels } from "../../../operator/objects/names.ts";
import { startModelKubelet } from "../../../operator/testing/model-kubelet.ts";
import { modelKey } from "../../../operator/testing/model-validators.ts";
import { scenario, step, useCleanup } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { createLedgerValidators } from "./ledger-validators.ts";

const seats = sized({ usual: 40, long: 150 });
/** The longest name that the quickstart's regions allow, which makes objects and transactions as large as they get. */
const name = "worldwide-settlement".padEnd(40, "x");
const namespace = "default";
const nextImage = "validator-swarm:next";

const defer = useCleanup();
const stop = new AbortController();
const { signal } = stop;
const opened = await createApiServer({ clock });
if (opened.kind === "failed") throw new Error(opened.message);
const { server } = opened;
defer(server.close);
const objects = objectsOf({ api: server.client, namespace });
let operator: ReturnType<typeof startOperator>;
const { validators, granted } = createLedgerValidators(name, (key) => operator.enqueue(key));
const chainSet = () => validators.set(`${namespace}/${name}`);

let status: ValidatorSwarmStatus | undefined;
const stages = new Set<string | undefined>();
/** Of validators, by the pod's name. */
const images = new Map<string, string>();
/** Bytes by kind. */
const largest = new Map<string, number>();
const problems: string[] = [];
let changed = () => {};

function record(object: StoredObject, isDeleted: boolean): void {
  const { kind, metadata } = object;
  largest.set(kind, Math.max(largest.get(kind) ?? 0, JSON.stringify(object).length));
  if (kind === "Pod" && isDeleted) images.delete(metadata.name);
  else if (kind === "Pod" && identityOf(object)) images.set(metadata.name, textAt(mainContainer(object), "image"));
  else if (kind === "ValidatorSwarm") status = object["status"] as typeof status;
  stages.add(status?.rollout?.stage);
  changed();
}

function report(problem: string): void {
  problems.push(problem);
  changed();
}

async function until(isReached: () => boolean | undefined): Promise<void> {
  while (!isReached() && problems.length === 0)
    await new Promise<void>((resolve) => {
      changed = resolve;
    });
  expect(problems).toEqual([]);
}

const isReady = () => status?.conditions.some((each) => each.type === "Ready" && each.status === "True");

const change = (spec: object) => objects.patch(validatorSwarms, name, { spec });

function largeSpec() {
  const { spec } = readQuickstart();
  const withKey = <T>(each: T) => ({ ...each, key: randomBytes(32).toString("hex") });
  const { institutions, delegate } = spec.genesis;
  return {
    ...spec,
    replicas: seats,
    regions: spec.regions.map((region) => ({ ...region, weight: 1_000_000 })),
    genesis: { ...spec.genesis, institutions: institutions.map(withKey), delegate: delegate && withKey(delegate) },
    authority: { keySecretName: "operator-key" },
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 1_000, minPayments: 10_000 } },
    // The simulated kubelet runs no checkpoint program.
    checkpoints: undefined,
  };
}

beforeAll(() => {
  const common = { clock, random: Math.random, signal };
  operator = startOperator({
    ...common,
    api: server.client("operator"),
    scope: { kind: "namespaces", namespaces: [namespace] },
    metrics: createMetrics(),
    identity: "operator-0",
    lease: { namespace, name: "operator" },
    uniqueId: randomUUID,
    platform: { ...clusterPlatform("validator-swarm:test", "operators"), tlsSecret: () => undefined },
    validators,
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
    // The test's own changes of the spec may overtake a write of the status.
    onProblem: (_, { message }) => void (message.includes("conflict") || report(message)),
    onAction: (_, action, result) => void (result.kind === "refused" && report(`${action.kind}: ${result.message}`)),
  });
  const watches = [validatorSwarms, pods, configMaps].map((kind) =>
    startListWatch({
      ...common,
      api: server.client("test"),
      selection: { kind, namespace },
      onChange: (each) => record(each.object, each.kind === "deleted"),
    }),
  );
  const running = [operator, startModelKubelet(server.client("kubelet"), signal), ...watches];
  defer(() => {
    stop.abort();
    return Promise.all(running.map(({ done }) => done));
  });
});

const founded = step(`the operator founds a chain of ${seats} seats`, async () => {
  await objects.create(validatorSwarms, name, { spec: largeSpec() });
  await until(() => isReady() && status?.seats.filter(({ voting }) => voting === "yes").length === seats);
  expect(chainSet()?.members).toHaveLength(seats);
});

const moved = step("a blue-green rollout moves every seat to new keys, and then removes the blue fleet", async () => {
  await founded();
  const blue = new Set(chainSet()?.members.map(({ peerKey }) => peerKey));
  await change({ image: nextImage });
  // No controller creates the pods of Deployments here.
  await objects.create(pods, "green-gateway", {
    metadata: { name: "green-gateway", labels: swarmLabels(name, "green-gateway") },
    spec: { containers: [{ name: "gateway", image: nextImage }] },
  });
  await until(() => stages.has("Promoted") || stages.has("RollingBack"));
  expect(status?.rollout).toMatchObject({ stage: "Promoted", updatedSeats: seats });
  expect(status?.rollout?.message).toBeUndefined();
  expect(new Set(chainSet()?.learners.map(({ peerKey }) => peerKey))).toEqual(blue);
  expect(granted.filter(({ kind }) => kind === "rotate-seat")).toHaveLength(seats);

  await change({ rollout: { rollbackWindowSeconds: 0 } });
  await until(() => isReady() && images.size === seats && chainSet()?.learners.length === 0);
  expect(new Set(images.values())).toEqual(new Set([nextImage]));
  return `${granted.length} transactions of at most ${Math.max(...granted.map(({ bytes }) => bytes))} bytes`;
});

scenario("a seat leaves and returns, by transactions that name only its region's seats", async () => {
  await moved();
  for (const replicas of [seats - 1, seats]) {
    await change({ replicas });
    await until(() => status?.replicas === replicas && images.size === replicas);
  }
  const changes = granted.filter(({ kind }) => kind === "set-members");
  expect(changes.map(({ bytes }) => bytes < 30 * seats + 1_024)).toEqual([true, true]);
});

scenario("all objects stayed within the size limits of Kubernetes", async () => {
  await moved();
  expect(largest.get("ConfigMap")).toBeLessThan(1 << 20);
  // Of etcd's 1.5 MiB, a third is for managed fields, which this server does not show, and a third for open proposals.
  expect(largest.get("ValidatorSwarm")).toBeLessThan(512 << 10);
  return [...largest].map(([kind, bytes]) => `${kind} ${Math.round(bytes / 1_024)} KiB`).join(", ");
});
