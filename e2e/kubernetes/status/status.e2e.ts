/**
 * Helm, kstatus and Argo CD agree with what runs. One swarm from `manifests/trial.yaml` goes through every state on a
 * real API server, and every version of its status is judged, not only the last.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parse } from "yaml";
import { trailPublicKey } from "../../../lib/keys/trail-key.ts";
import { progressIn } from "../../../operator/api/progress.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { pods, validatorSwarms } from "../../../operator/kube/kinds.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import type { StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { isReady } from "../../../operator/objects/pod.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { lazy, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { findCondition } from "../../../testkit/swarm/status.ts";
import { root } from "../../../tools/image/bundle.ts";
import { prepareOperators } from "../api/operated-swarm.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { watchSwarm } from "../swarm-watcher.ts";
import { createHelmRelease, createJudge, verdicts } from "./judges.ts";
import { testRefusedWorkloads } from "./refused-workloads.ts";

const patienceMs = 300_000;

const directory = useLogDirectory("kubernetes-status-");
const defer = useCleanup();
const judge = createJudge();
const plane = await startRealControlPlane(kubernetesUnderTest(), ["resourcequota"]);
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);
const { kubectl } = suite;
const helm = createHelmRelease(directory, plane.kubeconfig);
const watcher = watchSwarm(suite, "default", "trial");
defer(watcher.stop);

/** Every version of the swarm since the last verdict. */
const versions: StoredObject[] = [];
const stop = new AbortController();
defer(() => stop.abort());
startListWatch({
  api: suite.client("e2e-versions"),
  selection: { kind: validatorSwarms, namespace: "default" },
  clock: systemClock,
  random: Math.random,
  signal: stop.signal,
  onChange: ({ object }) => void versions.push(object),
});

const cluster = lazy(async () => {
  const prepared = await prepareOperators(suite, directory, defer);
  const trial = parse(readFileSync(join(root, "manifests/trial.yaml"), "utf8"));
  // Without an auditor, the status has a warning.
  const spec = { ...trial.spec, audit: { auditorKey: (await trailPublicKey(new Uint8Array(32))).trim() } };
  const release = (change: object, seconds: number) => helm({ ...trial, spec: { ...spec, ...change } }, seconds);
  return { ...prepared, release };
});

const isStalled = (status: ValidatorSwarmStatus) => findCondition(status, "Stalled") !== undefined;
const isCurrent = (status: ValidatorSwarmStatus) => findCondition(status, "Reconciling")?.reason === "Reconciled";

/** Expects these verdicts in this order for the newest generation, and no others. Returns the last message. */
function expectVerdicts(...expected: readonly string[]): string {
  const { generation } = versions.at(-1)!.metadata;
  const judged = judge(versions.filter(({ metadata }) => metadata.generation === generation));
  const changes = judged.filter(({ verdict }, i) => verdict !== judged[i - 1]?.verdict);
  expect(
    changes.map(({ verdict }) => verdict),
    JSON.stringify(changes),
  ).toEqual(expected);
  versions.splice(0, versions.length - 1);
  return judged.at(-1)!.message;
}

const workloads = step("a quota's refusal is found for a Deployment and for a StatefulSet", () =>
  testRefusedWorkloads(suite),
);

const unseen = step("no operator: in progress", async () => {
  await workloads();
  const { release } = await cluster();
  await kubectl(["create", "quota", "small", "--hard=pods=2"]);
  expect(await release({}, 5)).toMatch(/InProgress|deadline/);
  expect(await kubectl(["get", "vsw"])).toContain("AwaitingOperator");
  return expectVerdicts(verdicts.inProgress);
});

const refused = step("a quota: failed, in the API server's words", async () => {
  await unseen();
  const { release, startOperator } = await cluster();
  startOperator();
  await watcher.waitFor("it stalls", patienceMs, isStalled);
  expect(await release({}, 10)).toContain("Failed");
  expect(findCondition(watcher.status()!, "ValidatorsRunning")?.message).toContain("exceeded quota: small");
  const message = expectVerdicts(verdicts.inProgress, verdicts.failed);
  expect(message).toContain("exceeded quota: small");
  return message;
});

const healthy = step("a healthy swarm: current once every pod is ready", async () => {
  await refused();
  const { release, objects } = await cluster();
  await kubectl(["delete", "quota", "small"]);
  await watcher.waitFor("it goes on", patienceMs, (status) => !isStalled(status));
  expect(await release({}, 600)).toBe("");
  const running = [...(await objects.list(pods, "validator")), ...(await objects.list(pods, "gateway"))];
  expect(running.map(isReady)).toEqual(Array(4 + 2).fill(true));
  await watcher.waitFor("it is current", patienceMs, isCurrent);
  return expectVerdicts(verdicts.failed, verdicts.inProgress, verdicts.current);
});

scenario("kubectl shows release and stage, no faults, and defaults", async () => {
  await healthy();
  const table = await kubectl(["get", "vsw"]);
  const [titles = [], row = []] = table.split("\n").map((line) => line.split(/\s+/));
  expect(Object.fromEntries(titles.map((title, i) => [title, row[i]]))).toMatchObject({
    RELEASE: watcher.status()?.image?.split(":").at(-1),
    ROLLOUT: "Idle",
  });
  const unmet = watcher.status()?.conditions.filter(({ status }) => status !== "True");
  expect(unmet?.map(({ type }) => type)).toEqual(["Reconciling", "HistoryKept"]);
  expect(await kubectl(["explain", "vsw.spec.rollout.strategy"])).toMatch(/Default:\s+`Rolling`/);
  return table;
});

/** An idle chain never shows the payments, so the rollout ends only by its deadline. */
const blueGreen = (image: string, deadlineSeconds: number) => ({
  image,
  rollout: { strategy: "BlueGreen", shadow: { minPayments: 10_000 }, deadlineSeconds },
});

const missing = step("a missing image: failed, in the kubelet's words", async () => {
  await healthy();
  const { release } = await cluster();
  const image = `validator-swarm@sha256:${"9".repeat(64)}`;
  const released = release(blueGreen(image, 3_600), 120);
  await watcher.waitFor("it stalls", patienceMs, isStalled);
  expect(await released).toContain("Failed");
  expect(findCondition(watcher.status()!, "ValidatorsRunning")?.reason).toBe("ImagePullBackOff");
  const message = expectVerdicts(verdicts.inProgress, verdicts.failed);
  expect(message).toContain(image);
  return message;
});

const upgrading = step("an upgrade that corrects it: in progress, although the swarm is ready", async () => {
  await missing();
  const { release, nextImage } = await cluster();
  expect(await release(blueGreen(nextImage, 3_600), 20)).toMatch(/InProgress|deadline/);
  await watcher.waitFor(
    "a green runs",
    patienceMs,
    (status) => Boolean(status.rollout?.startedSeats) && findCondition(status, "ValidatorsRunning") === undefined,
  );
  return expectVerdicts(verdicts.inProgress);
});

const rolledBack = step(
  "a rollback: failed while the spec asks for the release, and current once it does not",
  async () => {
    await upgrading();
    const { release, nextImage } = await cluster();
    expect(await release(blueGreen(nextImage, 60), 120)).toContain("Failed");
    await watcher.waitFor("it is rolled back", patienceMs, (status) => status.rollout?.stage === "Idle");
    const message = expectVerdicts(verdicts.inProgress, verdicts.failed);
    expect(await release({ rollout: { strategy: "BlueGreen" } }, 300)).toBe("");
    await watcher.waitFor("it is current", patienceMs, isCurrent);
    expectVerdicts(verdicts.inProgress, verdicts.current);
    return message;
  },
);

scenario("hibernation: current once no pod is left", async () => {
  await rolledBack();
  const { release } = await cluster();
  expect(await release({ hibernate: true }, 120)).toBe("");
  await watcher.waitFor("it rests", patienceMs, ({ conditions }) => progressIn(conditions)?.state === "Current");
  return expectVerdicts(verdicts.inProgress, verdicts.suspended);
});
