import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { openConfigFile } from "./config.ts";
import { createLogger } from "./log.ts";
import { createTableMetrics } from "./metrics.ts";
import { serveProbes } from "./probes.ts";

function captureLog() {
  const lines: unknown[] = [];
  const destination = { write: (line: string) => void lines.push(JSON.parse(line)) };
  return { lines, log: createLogger({ level: "info", fields: {}, destination }) };
}

test("a half-written configuration changes nothing and is logged once", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "service-"));
  const file = join(folder.path, "config.json");
  const { log, lines } = captureLog();
  writeFileSync(file, '{"size": 1}');
  const { config, reload } = openConfigFile({ name: "one", summary: "", schema: z.object({ size: z.int() }) }, file);
  writeFileSync(file, '{"size": 2');
  expect(reload(log)).toBe(config);
  expect(reload(log)).toBe(config);
  expect(lines).toMatchObject([{ event: "configuration-refused", error: expect.stringContaining("not JSON (line 1") }]);
  writeFileSync(file, '{"size": 2}');
  expect(reload(log)).toEqual({ size: 2 });
});

test("a log line has no bytes and no long text, and keeps its error", () => {
  const { log, lines } = captureLog();
  log.info({ key: Buffer.alloc(32), text: "x".repeat(5_000), err: new Error("why") }, "event");
  expect(lines).toMatchObject([{ key: "(32 bytes)", text: "x".repeat(1_024), err: { message: "why" } }]);
});

test("a cleared gauge is absent, not 0", async () => {
  const metrics = createTableMetrics({ lag: { type: "gauge", labels: {}, help: "Lag." } });
  metrics.set("lag", {}, 7);
  expect((await metrics.scrape()).text).toMatch(/^lag 7$/m);
  metrics.set("lag", {}, 8);
  metrics.clear("lag");
  expect((await metrics.scrape()).text).not.toMatch(/^lag /m);
});

test("a check that throws is not reported as healthy, and its error is not shown", async () => {
  const fail = () => {
    throw new Error("internal");
  };
  const { port, close } = await serveProbes(
    { host: "127.0.0.1", port: 0 },
    { scrape: async () => fail(), ready: fail },
  );
  onTestFinished(close);
  for (const path of ["readyz", "metrics"]) {
    const response = await fetch(`http://127.0.0.1:${port}/${path}`);
    expect([response.status, await response.text()]).toEqual([500, "failed\n"]);
  }
});
