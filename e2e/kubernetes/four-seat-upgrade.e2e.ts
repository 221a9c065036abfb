/**
 * The upgrade of `upgrade.e2e.ts`, in a size that two cores can run. A blue-green rollout runs two validators for
 * each seat, so this one has eight on four nodes, where that one has sixteen on seven.
 */
import { recordBound } from "../../testkit/bounds.ts";
import { install } from "../../testkit/programs/programs.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";
import { existingKubeconfig, useCluster } from "./cluster-fixture.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";
import { actWhilePaying, installProduction } from "./production-swarm.ts";
import { testUpgrade } from "./upgrade.ts";

const openCluster = useCluster(["eu-west-1", "eu-north-1", "us-east-1", "ap-south-1"]);
const defer = useCleanup();

scenario("upgrade with four seats: a new release, blue-green, and back", async ({ skip }) => {
  // An existing cluster has the seven nodes of kind.yaml.
  if (existingKubeconfig !== undefined) skip("needs a cluster of its own");
  // Compiling it later would stall the swarm.
  install("prometheus");
  const opened = await openCluster();
  openTerminal(opened.suite);
  const { gapMs, figures } = await actWhilePaying(await installProduction(opened, 4, defer), testUpgrade);
  recordBound("kubernetes/four-seat-rollout-gap", gapMs);
  return figures;
});
