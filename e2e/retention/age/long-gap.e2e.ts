/** Real processes cross a gap of more than 30 days only after a confirmation, which waking gives. */
import { join } from "node:path";
import { expect } from "vitest";
import { pods } from "../../../operator/kube/kinds.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { lazy, scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { findCondition } from "../../../testkit/swarm/status.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { impatientClock, moveClocksTo, shareClock } from "./clocks.ts";

const directory = useLogDirectory("long-gap-");
const defer = useCleanup();
const shared = lazy(async () => {
  const env = await shareClock(join(directory, "clock-shift"));
  const swarm = await startSwarm("quickstart", {}, { directory, env, reportClock: impatientClock });
  defer(swarm.close);
  return swarm;
});

const awaitReason = (swarm: Swarm, reason: string, type: "Ready" | "Reconciling" = "Ready") =>
  swarm.waitForStatus(reason, (status) => findCondition(status, type)?.reason === reason, 120_000);

scenario("a swarm that its spec wakes after 40 days needs nothing else", async () => {
  const swarm = await shared();
  await swarm.patchSpec({ hibernate: true });
  await eventually(async () => expect(await swarm.objects.list(pods, "validator")).toHaveLength(0));
  await awaitReason(swarm, "Hibernating", "Reconciling");
  await moveClocksTo(Date.now() + 40 * dayMs);
  await swarm.patchSpec({ hibernate: false });
  await awaitReason(swarm, "AllSeatsVoting");
});

scenario("after an outage of 40 days the status asks for the date, and one command confirms it", async () => {
  const swarm = await shared();
  await moveClocksTo(Date.now() + 40 * dayMs);
  await awaitReason(swarm, "DateUnconfirmed");
  expect(findCondition(swarm.status()!, "Ready")?.message).toContain("swarm chain confirm-date quickstart");
  expect(await swarm.cli("chain", "confirm-date", swarm.name, new Date().toISOString())).toMatchObject({ code: 0 });
  await awaitReason(swarm, "AllSeatsVoting");
});
