import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import type { ExportStatus } from "../../exporter/status.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { fullSpec } from "../api/testing/full-swarm.ts";
import { exportLabel } from "../objects/names.ts";
import { createExportMonitor } from "./export-status.ts";

const exporting: ExportStatus = { phase: "Exporting", reason: "", message: "", height: 7 };
const stopped: ExportStatus = { phase: "Stopped", reason: "RangeMissing", message: "x".repeat(2_000), height: 7 };

test.each([
  ["a short lag", { ...exporting, lagSeconds: 900 }, { state: "Current" }],
  ["a long lag", { ...exporting, lagSeconds: 901 }, { state: "Behind" }],
  ["an unknown lag", exporting, { state: "Unknown", message: "The exporter does not know its lag yet." }],
  ["a stop", stopped, { state: "Stopped", reason: "RangeMissing", height: 7, message: "x".repeat(1_024) }],
  ["a malformed answer", "ok", { state: "Unknown", message: "The exporter's answer cannot be read." }],
])("an export is unknown until its exporter answers, with %s", async (_, answer, expected) => {
  const server = createServer((_request, response) => response.end(JSON.stringify(answer)));
  onTestFinished(() => void server.close());
  const port = await listenLocally(server);
  const ports = [{ name: "metrics", containerPort: port }];
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "a", uid: "a", resourceVersion: "1", labels: { [exportLabel]: "books" } },
    spec: { containers: [{ name: "exporter", ports }] },
    status: { podIP: "127.0.0.1" },
  };
  const monitor = createExportMonitor();
  expect(monitor(fullSpec, [pod]).map(({ state }) => state)).toEqual(["Unknown", "Unknown", "Unknown"]);
  await expect.poll(() => monitor(fullSpec, [pod])[0], { timeout: 10_000 }).toMatchObject(expected);
  expect(monitor(fullSpec, [])[0]).toEqual({ name: "books", state: "Unknown", message: "The exporter has no pod." });
});
