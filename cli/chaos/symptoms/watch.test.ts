import { expect, test } from "vitest";
import { swarmLabels } from "../../../operator/objects/names.ts";
import { parseSymptom } from "../experiment/symptom.ts";
import type { TargetSwarm } from "../target-swarm.ts";
import { watchSymptom } from "./watch.ts";

const podOf = (uid: string, restartCount = 0) => ({
  metadata: { name: "ann", uid, labels: swarmLabels("trial", "validator") },
  status: { containerStatuses: [{ name: "validator", restartCount }] },
});

const watch = (declared: string, parts: object) =>
  watchSymptom(
    { swarm: "trial", namespace: "bank", pods: () => [podOf("first")], ...parts } as unknown as TargetSwarm,
    parseSymptom(declared),
  );

const rise = (name: string, amount: number, problem = "") => new Map([[name, { amount, problem }]]);

test("a restarted container and a pod that was made again are restarts, but earlier ones are not", async () => {
  let pod = podOf("first", 3);
  await using watching = await watch("restarts +1", { pods: () => [pod] });
  expect(await watching.endPeriod()).toEqual(rise("restarts", 0));
  pod = podOf("first", 4);
  expect(await watching.endPeriod()).toEqual(rise("restarts", 1));
  pod = podOf("second");
  expect(await watching.endPeriod()).toEqual(rise("restarts", 1));
});

test("reads the usage of the validator's container from the metrics API", async () => {
  let usage = { cpu: "250000000n", memory: "102400Ki" };
  const proxy = { name: "proxy", usage: { cpu: "5", memory: "1Gi" } };
  const items = () => [{ metadata: { name: "ann" }, containers: [proxy, { name: "validator", usage }] }];
  const request = async () => ({ kind: "ok", body: { items: items() } });
  await using watching = await watch("cpu +300m, memory +256Mi", { api: { request } });
  usage = { cpu: "2", memory: "600Mi" };
  expect(await watching.endPeriod()).toEqual(new Map([...rise("cpu", 1.75), ...rise("memory", 500 * 2 ** 20)]));
});

test("a log that is refused, or breaks off, leaves its events unknown", async () => {
  const failed = { kind: "failed", failure: { message: "no kubelet" } };
  await using refused = await watch("disk-fault", { api: { stream: async () => failed } });
  expect(await refused.endPeriod()).toEqual(rise("disk-fault", 0, "the log of ann cannot be read: no kubelet"));

  const stream = async () => ({ kind: "stream", items: [failed] });
  await using broken = await watch("disk-fault", { api: { stream } });
  await expect.poll(broken.endPeriod).toEqual(rise("disk-fault", 0, "the log of ann breaks off: no kubelet"));
});

test("an event counts although its pod has gone since", async () => {
  const pods = [podOf("first")];
  const { promise: read, resolve } = Promise.withResolvers<void>();
  async function* log() {
    yield { kind: "line", text: '{"event":"voting-stopped","reason":"disk-fault"}' };
    yield { kind: "line", text: '{"event":"disk-fault"}' };
    pods.pop();
    resolve();
  }
  const stream = async () => ({ kind: "stream", items: log() });
  await using watching = await watch("disk-fault", { pods: () => pods, api: { stream } });
  await read;
  expect(await watching.endPeriod()).toEqual(rise("disk-fault", 1));
  expect(await watching.endPeriod()).toEqual(rise("disk-fault", 0));
});
