import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { startDevnetProcess } from "../../testkit/docs/devnet-process.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";

test("the demo settles payments while a region is down, and the region returns", async () => {
  const directory = mkdtempSync(join(tmpdir(), "demo-"));
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const devnet = await startDevnetProcess(directory, ports.base, undefined, ["--demo"]);
  onTestFinished(async () => {
    expect(await devnet.stop()).toBe(0);
    rmSync(directory, { recursive: true });
  });
  await devnet.waitForLine(/quickstart-us-east-0\S* ended \(signal 9\)/);
  await devnet.waitForLine(/voting 36\/48 +not waiting for us-east/);
  const [, duringOutage] = await devnet.waitForLine(/(\d+) payments settled without us-east/);
  expect(Number(duringOutage)).toBeGreaterThan(0);
  recordBound("integration/demo-payments", Number(duringOutage));
  const [, unconfirmed] = await devnet.waitForLine(/us-east is back; \d+ payments settled, (\d+) rejected or unknown/);
  expect(unconfirmed).toBe("0");
});
