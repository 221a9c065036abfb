/** What the planner says ends up in conditions, events and `swarm explain`, whose readers do not know the protocol. */
import { expect, test } from "vitest";
import { faultEvents } from "./model-checker/events.ts";
import { planFor } from "./model-checker/operator.ts";
import { scenariosOf } from "./model-checker/scenarios.ts";
import type { Scenario } from "./model-checker/world.ts";
import type { Plan } from "./plan.ts";
import { afterSpecChange, runRounds } from "./testing/model.ts";

/** Words of the protocol and of the planner that need the glossary. */
const jargon = /\bF\b|\d power\b|\b(lock|identity|identities|learners?|fleets?|equivocation|state roots?|quorum)\b/i;

const messagesOf = ({ actions, decisions, status }: Plan): readonly string[] =>
  [...actions, ...decisions, ...status.conditions].flatMap((each) => ("message" in each ? [each.message] : []));

/** The messages on the way to the scenario's second spec, and those after each fault that can happen at its start. */
function collectMessages(scenario: Scenario): ReadonlySet<string> {
  const start = { ...afterSpecChange(scenario), spec: Math.min(1, scenario.specs.length - 1) };
  const worlds = faultEvents(start).map(({ next }) => next);
  for (let round = 0, world = start; round < 40; round += 1) {
    worlds.push(world);
    world = runRounds(1, world, scenario);
  }
  return new Set(worlds.flatMap((world) => messagesOf(planFor(world, scenario))));
}

test.each(scenariosOf(4))("messages are whole sentences without jargon: $name", (scenario) => {
  const messages = [...collectMessages(scenario)];
  expect(messages.length).toBeGreaterThan(5);
  expect(messages.filter((message) => jargon.test(message) || !message.endsWith("."))).toEqual([]);
});
