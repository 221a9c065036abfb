import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startProgram } from "../lib/testing/program-process.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { createFixture } from "./kube/testing/fixture.ts";

test("an unhandled rejection does not terminate the operator", async () => {
  await using fixture = await createFixture();
  const kubeconfig = join(temporaryFolder(), "kubeconfig");
  writeFileSync(kubeconfig, fixture.server.kubeconfig());
  const fault = 'setInterval(() => Promise.reject(new Error("stray rejection")), 50).unref()';
  const options = ["--kubeconfig", kubeconfig, "--lease-namespace", "test", "--image", "test"];
  const preload = ["--import", `data:text/javascript,${encodeURIComponent(fault)}`];
  const args = [...preload, join(import.meta.dirname, "main.ts"), ...options, "--health-address", "127.0.0.1:0"];
  const operator = startProgram(args);
  await operator.logged("leading");
  expect(await operator.logged("unhandled-error")).toMatchObject({ error: "stray rejection" });
  expect(await operator.kill()).toBe(0);
});
