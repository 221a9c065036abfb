import { once } from "node:events";
import { mkdtempDisposableSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../lib/testing/run-process.ts";

/** Runs the audit against a registry that answers every request for vulnerabilities like this. */
async function audit(status: number, advisories: object): Promise<{ readonly code: number; readonly stdout: string }> {
  await using registry = createServer((request, response) => {
    request.resume();
    response.writeHead(request.method === "POST" ? status : 404, { "content-type": "application/json" });
    response.end(JSON.stringify(request.method === "POST" ? advisories : {}));
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  const { port } = registry.address() as AddressInfo;
  // npm caches the answers.
  using cache = mkdtempDisposableSync(join(tmpdir(), "audit-"));
  const env = { ...process.env, npm_config_registry: `http://127.0.0.1:${port}/`, npm_config_cache: cache.path };
  return await runProcess(process.execPath, [join(import.meta.dirname, "dependency-audit.ts")], { env });
}

const vulnerability = (severity: string) => ({
  yaml: [{ id: 1, url: "https://example.org/1", title: "reads too much", severity, vulnerable_versions: "*" }],
});

test("a severe vulnerability fails the audit; a lesser one, or a registry without advisories, is only reported", async () => {
  const [high, low, none] = await Promise.all([
    audit(200, vulnerability("high")),
    audit(200, vulnerability("low")),
    audit(404, {}),
  ]);
  expect(high).toMatchObject({ code: 1, stdout: expect.stringContaining("high: yaml: reads too much") });
  expect(low).toMatchObject({ code: 0, stdout: expect.stringContaining("low: yaml: reads too much") });
  expect(none).toMatchObject({ code: 0, stdout: expect.stringContaining("Nothing was checked") });
});
