/** Strategies in a world without other faults. Among random faults they seldom depend on a single rule. */
import { expect, test } from "vitest";
import { createByzantineSwarm } from "../../driver/testing/byzantine.ts";
import { submitUntilAccepted } from "../../driver/testing/swarm-helpers.ts";
import { strategies } from "./all.ts";

test.each([
  ["equivocating-leader", "equivocation"],
  ["conflicting-voter", "equivocation"],
  ["impersonator", "a certificate that does not verify"],
  ["slot-filler", "a vote with a bad signature"],
  ["garbling", "a vote with a bad signature"],
  ["nullify-only", undefined],
  ["finalize-withholding", undefined],
])("a payment settles although a member plays %s", async (name, charge) => {
  const strategy = strategies.find((each) => each.name === name)!;
  const swarm = createByzantineSwarm(3, strategy, { seed: 1, parameters: { idleInterval: 200 } });
  const charges = () =>
    swarm.nodes
      .slice(0, 3)
      .flatMap(({ events }) => events.map((event) => (event.kind === "peer-penalized" ? event.reason : event.kind)));
  await swarm.startAll();
  await submitUntilAccepted(swarm, 0, "m", 1);
  await swarm.until(() => swarm.settled(0) === 1, 10_000);
  if (charge) await swarm.until(() => charges().includes(charge), 5_000);
  expect(swarm.attacks()).toBeGreaterThan(0);
});
