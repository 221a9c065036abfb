import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { createFixture } from "./kube/testing/fixture.ts";

test("an unhandled rejection does not terminate the operator", async () => {
  await using fixture = await createFixture();
  using folder = mkdtempDisposableSync(join(tmpdir(), "operator-"));
  const kubeconfig = join(folder.path, "kubeconfig");
  writeFileSync(kubeconfig, fixture.server.config.exportConfig());
  const fault = 'setInterval(() => Promise.reject(new Error("stray rejection")), 50).unref()';
  const options = ["--kubeconfig", kubeconfig, "--lease-namespace", "test", "--image", "test"];
  const preload = ["--import", `data:text/javascript,${encodeURIComponent(fault)}`];
  const args = [...preload, join(import.meta.dirname, "main.ts"), ...options, "--health-address", "127.0.0.1:0"];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(child, "exit");
  const seen = new Set<string>();
  for await (const line of createInterface(child.stdout)) {
    const { event, error } = JSON.parse(line);
    seen.add(event === "unhandled-error" ? error : event);
    if (!child.killed && seen.has("stray rejection") && seen.has("leading")) child.kill();
  }
  expect(await ended).toEqual([0, null]);
});
