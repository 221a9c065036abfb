/** What happens to a seat whose node is unreachable, and what the status reports. */
import { expect, test } from "vitest";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { votingPower } from "../model-checker/voting.ts";
import { copyWorld, editRegion, now, type Scenario } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Snapshot } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import { runRounds, scenarioOf } from "../testing/model.ts";

const four = specOf([2, 2, 2, 2], 4);
const base = scenarioOf(four);
const up = runningWorld(base);

test("a pod whose node was deleted can be released by hand, since that node cannot be declared out of service", () => {
  const { nodes = [], ...seen } = observe(up, base);
  const pods = seen.pods.map((pod) => ({ ...pod, deleting: pod.name === "s-r0-0-g1", nodeLost: true }));
  const decisionsFor = (left: Snapshot["nodes"]) =>
    JSON.stringify(plan(four, { ...seen, pods, nodes: left }, now).decisions);
  const lost = pods.find(({ deleting }) => deleting)?.node;
  expect(decisionsFor(nodes.filter(({ name }) => name !== lost))).toContain("kubectl patch pod s-r0-0-g1");
  // An operator that may not list nodes would not see that either.
  expect(decisionsFor(undefined)).toContain("kubectl patch pod s-r0-0-g1");
  expect(decisionsFor(nodes.map((node) => ({ ...node, reachable: false })))).toContain(
    "node.kubernetes.io/out-of-service",
  );
});

test("a person can have a seat replaced that votes on a node which only the operator cannot reach", () => {
  const asking: Scenario = { ...base, specs: [{ ...four, replaced: ["s-r1-0-g1"] }] };
  let world = copyWorld(up);
  Object.assign(editRegion(world, 1).nodes[0] ?? {}, { state: "hidden", since: now });
  const powers = new Set<number>();
  for (let round = 0; round < 40; round += 1) {
    world = runRounds(1, world, asking);
    powers.add(votingPower(world, false));
  }
  expect(world.chain?.current.members.map(({ blsKey }) => blsKey)).toContain("key s-r1-0-g2");
  // The former identity votes until its successor does.
  expect([...powers]).toEqual([8]);
});
