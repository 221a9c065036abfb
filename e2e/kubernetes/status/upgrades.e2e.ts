/**
 * What kubectl shows of upgrades. The swarm of `manifests/trial.yaml` goes through blue-green upgrades, a rolling update
 * and a rollback on a real API server, and every version of its status is checked, not only the last.
 */
import { expect } from "vitest";
import { sourcesImage } from "../../../devnet/kubelet/images.ts";
import { trailPublicKey } from "../../../lib/keys/trail-key.ts";
import { readStatus, type ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import { releaseOf } from "../../../operator/objects/image-release.ts";
import { roleLabel, seatLabel } from "../../../operator/objects/names.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { readManifest } from "../../../testkit/swarm/manifests.ts";
import { findCondition } from "../../../testkit/swarm/status.ts";
import { eventually } from "../../../testkit/wait.ts";
import { prepareOperators } from "../api/operated-swarm.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { isReconciled, watchSwarm } from "../swarm-watcher.ts";

/** With the Events of both upgrades. The aim is 150: lower it when the description gets shorter. */
const maxDescribedLines = 182;
const patienceMs = 240_000;

const directory = useLogDirectory("kubernetes-upgrades-");
const defer = useCleanup();
const plane = await startRealControlPlane(kubernetesUnderTest(), []);
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);
const kubectl = (...args: readonly string[]) => suite.kubectl(args);
const watcher = watchSwarm(suite, "default", "trial");
defer(watcher.stop);
const node = await prepareOperators(suite, directory, defer);
const [first, second] = [sourcesImage, node.nextImage].map(releaseOf);

/** Every `Ready` since the swarm has started. */
const readiness: ReturnType<typeof findCondition>[] = [];
const stop = new AbortController();
defer(() => stop.abort());
startListWatch({
  api: suite.client("e2e-versions"),
  selection: { kind: validatorSwarms, namespace: "default" },
  clock: systemClock,
  random: Math.random,
  signal: stop.signal,
  onChange: ({ object }) => {
    const read = readStatus(object["status"]);
    if (read.kind === "ok" && read.status) readiness.push(findCondition(read.status, "Ready"));
  },
});

async function change(spec: object, what: string, holds: (status: ValidatorSwarmStatus) => boolean): Promise<void> {
  const { generation } = (await node.objects.patch(validatorSwarms, "trial", { spec })).metadata;
  await watcher.waitFor(what, patienceMs, (status) => status.observedGeneration === generation && holds(status));
}

const runsAlone = (image: string) => (status: ValidatorSwarmStatus) =>
  status.image === image && status.rollout?.stage === "Idle" && isReconciled(4)(status);
const linesOf = (text: string) => text.trimEnd().split("\n");
const describe = async () => linesOf(await kubectl("describe", "vsw/trial"));

/** The reasons of the swarm's Events, in the order in which `kubectl describe` shows them. */
async function describedEvents(): Promise<readonly string[]> {
  const lines = await describe();
  return lines.slice(lines.indexOf("Events:") + 3).map((line) => line.trim().split(/\s+/)[1] ?? "");
}

/** Expects that the swarm has been ready all the time, and that its newest Events are these. */
async function expectStory(reasons: readonly string[]): Promise<void> {
  expect.soft(readiness.splice(0).filter((ready) => ready?.status !== "True")).toEqual([]);
  await eventually(async () => expect((await describedEvents()).slice(-reasons.length)).toEqual(reasons));
}

const moves = Array(4).fill("SeatMoved");
const promotion = ["RolloutStarted", "Shadowing", "AwaitingPromotion", "Promoting", ...moves, "Promoted"];
const isPromoted = ({ rollout }: ValidatorSwarmStatus) => rollout?.stage === "Promoted";

const started = step("a new swarm has one Event", async () => {
  node.startOperator();
  const audit = { auditorKey: (await trailPublicKey(new Uint8Array(32))).trim() };
  const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 5, minPayments: 0 } };
  // A derived manifest would have a further line for each bank, which no user's description has.
  const trial = readManifest("trial");
  await suite.kubectl(["create", "-f", "-"], JSON.stringify({ ...trial, spec: { ...trial.spec, audit, rollout } }));
  await watcher.waitFor("four seats vote", patienceMs, runsAlone(sourcesImage));
  readiness.length = 0;
  expect(await describedEvents()).toEqual(["ChainFounded"]);
  return `${(await describe()).length} lines`;
});

const promoted = step("an upgrade stays ready, names both releases, and shows both fleets as ready", async () => {
  await started();
  await change({ image: node.nextImage }, "it is promoted", isPromoted);
  await expectStory(promotion);
  const table = await kubectl("get", "vsw");
  expect(linesOf(table)[1]?.split(/\s+/).slice(4, 7)).toEqual(["Promoted", first, second]);
  const listPods = () => kubectl("get", "pods", "--no-headers", "-l", seatLabel, "-L", roleLabel);
  await eventually(async () => {
    const rows = linesOf(await listPods()).map((line) => line.split(/\s+/));
    const seat = ["1/1 learner", "1/1 validator"];
    expect(rows.map((row) => `${row[1]} ${row.at(-1)}`)).toEqual([...seat, ...seat, ...seat, ...seat]);
  });
  const budget = JSON.parse(await kubectl("get", "pdb", "trial", "-o", "json")).spec;
  const blues = watcher.status()?.rollout?.seats.map(({ blue }) => blue);
  expect(budget).toMatchObject({
    minAvailable: 3,
    selector: { matchExpressions: [{ operator: "NotIn", values: blues }] },
  });
  return `${(await describe()).length} lines in the rollback window\n${table}`;
});

const twice = step("after two upgrades the description is short, and tells both stories", async () => {
  await promoted();
  await change({ rollout: { rollbackWindowSeconds: 0 } }, "the window has ended", runsAlone(node.nextImage));
  await change({ image: sourcesImage }, "the second upgrade has ended", runsAlone(sourcesImage));
  const upgrade = [...promotion, "RollbackWindowEnded"];
  await expectStory(["ChainFounded", ...upgrade, ...upgrade]);
  await watcher.waitFor("all validators are connected", patienceMs, ({ unreachablePeers }) => !unreachablePeers);
  const lines = await describe();
  expect.soft(lines.length, lines.join("\n")).toBeLessThanOrEqual(maxDescribedLines);
  expect(lines.filter((line) => /\{"|\[\{/.test(line))).toEqual([]);
  return `${lines.length} lines`;
});

const rolled = step("a rolling update stays ready", async () => {
  await twice();
  await change({ image: node.nextImage, rollout: { strategy: "Rolling" } }, "it is updated", runsAlone(node.nextImage));
  await expectStory(["RollingUpdateStarted", ...Array(4).fill("RestartingSeat"), "RollingUpdateEnded"]);
});

scenario("a third blue-green upgrade and its rollback stay ready", async () => {
  await rolled();
  const rollout = { strategy: "BlueGreen", rollbackWindowSeconds: 3_600 };
  await change({ image: sourcesImage, rollout }, "it is promoted", isPromoted);
  await node.cli("rollout", "rollback", "trial");
  await watcher.waitFor("it is rolled back", patienceMs, (status) => status.rollout?.stage === "Idle");
  await change({ image: node.nextImage }, "the former release runs alone", runsAlone(node.nextImage));
  await expectStory(["RollingBack", ...moves, "RolledBack"]);
});
