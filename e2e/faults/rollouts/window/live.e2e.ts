import { expect } from "vitest";
import { scenario } from "../../../../testkit/scenario.ts";
import type { Swarm } from "../../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../../testkit/wait.ts";
import { walkThroughWindow } from "./walk.ts";

/** Waits until every pod of these components has logged a line that matches. */
function expectLogged(swarm: Swarm, line: RegExp, components: readonly ("validator" | "gateway" | "archiver")[]) {
  const hasLogged = (name: string) =>
    swarm
      .logs()
      .get(name)
      ?.some((each) => line.test(each));
  const names = () => components.flatMap((component) => swarm.pods(component)).map(({ name }) => name);
  return eventually(() => expect(names().filter((name) => !hasLogged(name))).toEqual([]), 30_000);
}

async function expectFollowed(swarm: Swarm, field: string): Promise<void> {
  if (field === "gateway") {
    // A gateway that is still starting when the log level changes begins with the new one, and logs no change.
    await eventually(() => expect(swarm.pods("gateway")).toHaveLength(2), 30_000);
    await expectLogged(swarm, /"event":"started"/, ["gateway"]);
  }
  if (field === "monitoring.logLevel")
    await expectLogged(swarm, /"to":"debug".*log-level-changed/, ["validator", "gateway", "archiver"]);
}

scenario("a rollback restores the former release after every field that needs no restart has changed", () =>
  walkThroughWindow("no restart", expectFollowed),
);
