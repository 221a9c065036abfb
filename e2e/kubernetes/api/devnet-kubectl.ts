/**
 * Tests kubectl against the embedded API server: its output matches a cluster's, and the commands in
 * docs/internals/devnet-cluster.md work.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { beforeAll, expect } from "vitest";
import { createApiServer } from "../../../devnet/api-server/api-server.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { events, pods } from "../../../operator/kube/kinds.ts";
import { type JsonRecord, type Kind, pathOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import type { Suite } from "../api-clients-fixture.ts";

const pod = "quickstart-eu-west-0-g1";
const running = {
  phase: "Running",
  containerStatuses: [
    { name: "validator", ready: true, restartCount: 0, image: "", imageID: "", state: { running: {} } },
  ],
};

export function defineDevnetScenarios({ plane }: Suite): void {
  const kubectl = install("kubectl");
  const kubeconfig = join(plane.directory, "embedded.kubeconfig");
  const defer = useCleanup();
  let api: ApiClient;
  beforeAll(async () => {
    const opened = await createApiServer({ clock: systemClock });
    if (opened.kind === "failed") throw new Error(opened.message);
    const { server } = opened;
    defer(() => server.close());
    const listening = await server.listen({ port: 0, kubeconfig });
    if (listening.kind === "failed") throw new Error(listening.message);
    api = server.client("e2e");
  });
  const env = { HOME: plane.directory, KUBECONFIG: kubeconfig, PATH: `${dirname(kubectl)}:${process.env["PATH"]}` };
  const runKubectl = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await runProcess(kubectl, args, { env, timeout: 60_000 });
    assert(code === 0, `kubectl ${args.join(" ")}: ${stderr}`);
    return stdout;
  };
  const create = async (kind: Kind, value: JsonRecord) =>
    bodyOf(
      await api.request({
        method: "POST",
        path: pathOf(kind, "default"),
        body: { type: "application/json", value },
        signal: new AbortController().signal,
        deadlineMs: 10_000,
      }),
    );

  scenario("devnet: links are cut and healed as docs/internals/devnet-cluster.md says", async () => {
    await runDocCommands("internals/devnet-cluster.md#links", { directory: plane.directory, env });
    await runKubectl("create", "secret", "generic", "keys", "--from-literal=key=ab");
    expect(await runKubectl("get", "secret", "keys", "-o", "jsonpath={.data.key}")).toBe("YWI=");
    return "kubectl create configmap, secret; delete";
  });

  scenario("devnet: kubectl get and describe print the same as on a cluster", async () => {
    const spec = { containers: [{ name: "validator", image: "validator-swarm:sources" }] };
    const created = await create(pods, { apiVersion: "v1", kind: "Pod", metadata: { name: pod }, spec });
    const patch = JSON.stringify({ status: running });
    await runKubectl("patch", "pod", pod, "--subresource=status", "--type=merge", "-p", patch);
    const { uid } = Object(created["metadata"]);
    const note = "Seat eu-west-0 is wanted.";
    await create(events, {
      apiVersion: "events.k8s.io/v1",
      kind: "Event",
      metadata: { name: `${pod}.1` },
      eventTime: new Date().toISOString().replace("Z", "000Z"),
      reportingController: "validatorswarm.io-operator",
      reportingInstance: "operator-0",
      action: "CreatePod",
      reason: "SeatRequested",
      type: "Normal",
      note,
      regarding: { apiVersion: "v1", kind: "Pod", namespace: "default", name: pod, uid },
    });
    const lines = async (...args: readonly string[]) =>
      (await runKubectl(...args)).split("\n").map((line) => line.trim().replace(/\s+/g, " "));
    const [header, row = ""] = await lines("get", "pods");
    assert(header === "NAME READY STATUS RESTARTS AGE" && row.startsWith(`${pod} 1/1 Running 0 `), `${header}\n${row}`);
    const [titles, event = ""] = await lines("get", "events");
    assert(titles === "LAST SEEN TYPE REASON OBJECT MESSAGE", `${titles}`);
    assert(event.endsWith(` Normal SeatRequested pod/${pod} ${note}`), event);
    const described = await runKubectl("describe", "pod", pod);
    assert(/Status:\s+Running/.test(described) && described.includes(note), described);
    return "pods, events, describe";
  });
}
