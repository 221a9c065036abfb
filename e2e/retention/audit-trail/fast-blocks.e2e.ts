/** Runs four validators at their highest block rate, until they delete what the quickstart's archiver has filed. */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { recordBound } from "../../../testkit/bounds.ts";
import { underLoad } from "../../../testkit/faults/load.ts";
import { isLong, needsLong } from "../../../testkit/size.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { copyFiledTrails, hasWrapped, smallestTrails } from "../trails.ts";

/** Enough for a payment in every block, and few enough to leave the cores to consensus. */
const load = { intervalMs: 16, paymentsPerMessage: 1, sleep: delay };

// Even the smallest trail takes minutes to fill.
test("the archived trails have no gap at the highest block rate", async ({ skip }) => {
  skip(!isLong, needsLong);
  await using swarm = await startSwarm("quickstart", { gateway: { replicas: 0 } }, { configure: smallestTrails });
  const fillTrails = () => eventually(() => assert(swarm.validators().every(hasWrapped)), 600_000);
  const { lastSettledMs } = await underLoad(swarm, load, fillTrails);
  recordBound("faults/load-settles", lastSettledMs);
  const [trails = ""] = globSync(join(swarm.pod("quickstart-archive-main-0").volume(), "**/audit"));
  await copyFiledTrails(swarm, trails, join(swarm.directory, "trails"), Date.now());
  const { genesis } = swarm.view.layout;
  const { code, stdout, stderr } = await swarm.cli("audit", "verify", "trails", "--genesis", genesis, "--json");
  expect(code, stdout + stderr).toBe(0);
  expect(JSON.parse(stdout).trails).toMatchObject(Array(4).fill({ verdict: "intact", from: 0, gaps: [] }));
});
