/** How a rollout handles nodes that are lost at an unlucky moment. */
import { expect, test } from "vitest";
import { planFor } from "../model-checker/operator.ts";
import { findScenario } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, now, tick, type World } from "../model-checker/world.ts";
import { traceFrom, traceOf, withoutProcess } from "../testing/model.ts";

function first(worlds: readonly World[], isWanted: (world: World) => boolean): World {
  const world = worlds.find(isWanted);
  if (!world) throw new Error("it never comes to that");
  return world;
}

const scenario = findScenario("blue-green");
const promoted = first(traceOf(scenario), ({ memory }) => memory?.rollout?.stage === "Promoted");

test("in a rollback, a blue whose volume no node can mount gets the usual timeout", () => {
  const back = first(traceFrom(promoted, scenario, 0), ({ memory }) => memory?.rollout?.stage === "RollingBack");
  const identity = "s-r0-0-g1";
  const world = withoutProcess(back, identity, { state: "unscheduled", node: "" });
  const newestAfter = (ms: number) => {
    const { memory } = world;
    if (!memory) throw new Error("it is going back");
    const lost = [{ identity, since: now - ms, reason: "unscheduled" as const }];
    const { seats } = planFor({ ...world, memory: { ...memory, lost } }, scenario).status.memory;
    return seats.find(({ seat }) => seat === "s-r0-0")?.generation;
  };
  expect([newestAfter(0), newestAfter(tick)]).toEqual([2, 3]);
});

test("the successor of a lost green never runs the former release on what the new one wrote", () => {
  const successor = "s-r0-0-g3";
  const world = copyWorld(promoted);
  const region = editRegion(world, 0);
  const lost = region.pods.find(({ name }) => name === "s-r0-0-g2")?.node;
  for (const node of region.nodes) if (node.name === lost) node.state = "cut";
  const podsOf = ({ regions }: World) => regions.flatMap(({ pods }) => pods.filter(({ name }) => name === successor));
  const begun = first(traceFrom(world, scenario, 1), (each) => podsOf(each).some(({ started }) => started));
  expect(begun.memory?.rollout?.stage).toBe("Promoted");
  const back = traceFrom(begun, scenario, 0);
  expect(new Set(back.flatMap(podsOf).map(({ revision }) => revision))).toEqual(new Set(["b"]));
  const holders = back.at(-1)?.chain?.current.members.map(({ blsKey }) => blsKey.slice(-2));
  expect(holders).toEqual(["g1", "g1", "g1", "g1"]);
});

test("a release is tried again once the cluster says that the green that fell silent was on a lost machine", () => {
  const dying = findScenario("blue-green that dies of a seat");
  const back = first(traceOf(dying), ({ memory }) => memory?.failedRollout !== undefined);
  const refusedFor = (reason: string, state: "up" | "dead") => {
    const world = copyWorld(back);
    const { memory } = world;
    if (!memory?.failedRollout) throw new Error("it is not refused");
    world.memory = { ...memory, failedRollout: { ...memory.failedRollout, reason } };
    const region = editRegion(world, 0);
    const green = region.pods.find(({ revision }) => revision === "b");
    for (const node of region.nodes) if (node.name === green?.node) node.state = state;
    return planFor(world, dying).status.memory.failedRollout?.reason;
  };
  expect(refusedFor("GreenSilent", "up")).toBe("GreenSilent");
  expect(refusedFor("GreenCrashed", "dead")).toBe("GreenCrashed");
  expect(refusedFor("GreenSilent", "dead")).toBeUndefined();
});
