import { expect } from "vitest";
import { scenario } from "../../../../testkit/scenario.ts";
import type { Swarm } from "../../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../../testkit/wait.ts";
import { walkThroughWindow } from "./walk.ts";

async function expectLevelFollowed(swarm: Swarm, field: string): Promise<void> {
  if (field !== "monitoring.logLevel") return;
  const pods = (["validator", "gateway", "archiver"] as const).flatMap((component) => swarm.pods(component));
  const hasChanged = (name: string) =>
    swarm
      .logs()
      .get(name)
      ?.some((line) => /"to":"debug".*log-level-changed/.test(line));
  await eventually(() => expect(pods.map(({ name }) => name).filter((name) => !hasChanged(name))).toEqual([]), 30_000);
}

scenario("a rollback restores the former release after every field that needs no restart has changed", () =>
  walkThroughWindow("no restart", expectLevelFollowed),
);
