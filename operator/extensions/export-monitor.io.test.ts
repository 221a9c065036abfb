import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import type { ExportStatus } from "../../exporter/status.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { createExportMonitor } from "./export-monitor.ts";

const exporting: ExportStatus = { phase: "Exporting", reason: "", message: "", height: 7 };
const stopped: ExportStatus = { phase: "Stopped", reason: "RangeMissing", message: "x".repeat(2_000), height: 7 };
const unreadable = { state: "InProgress", message: "The exporter's answer cannot be read." };

test.each([
  ["a short lag", { ...exporting, lagSeconds: 900 }, { state: "Current" }, { state: "Current" }],
  ["a long lag", { ...exporting, lagSeconds: 901 }, { state: "InProgress" }, { state: "Behind" }],
  ["an unknown lag", exporting, { message: "The exporter does not know its lag yet." }, { state: "Unknown" }],
  ["a stop", stopped, { state: "Failed", reason: "RangeMissing", message: "x".repeat(1_024) }, { height: 7 }],
  ["no validator", { ...stopped, reason: "SourcesUnavailable" }, { state: "InProgress" }, { state: "Stopped" }],
  ["a malformed answer", "ok", unreadable, { state: "Unknown" }],
  ["a reason that no condition can have", { ...stopped, reason: "a b" }, unreadable, { state: "Unknown" }],
])("an export is unknown until its exporter answers, with %s", async (_, answer, progress, details) => {
  const server = createServer((_request, response) => response.end(JSON.stringify(answer)));
  onTestFinished(() => void server.close());
  const port = await listenLocally(server);
  const ports = [{ name: "metrics", containerPort: port }];
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "a", uid: "a", resourceVersion: "1", labels: { "app.kubernetes.io/component": "exporter" } },
    spec: { containers: [{ name: "exporter", ports }] },
    status: { podIP: "127.0.0.1", conditions: [{ type: "Ready", status: "True" }] },
  };
  const monitor = createExportMonitor();
  const unknown = { progress: { state: "InProgress" }, details: { state: "Unknown" } };
  expect(monitor([pod])).toMatchObject(unknown);
  await expect.poll(() => monitor([pod]), { timeout: 10_000 }).toMatchObject({ progress, details });
  expect(monitor([])).toMatchObject(unknown);
});
