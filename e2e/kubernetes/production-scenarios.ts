/**
 * The product as a bank installs it, in six regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced.
 * Needs root, Go the first time, and Linux with cgroup v1; installs the rest on Debian. Most scenarios also work on an
 * existing cluster, for instance of kind (see cluster-fixture.ts).
 */
import { beforeAll } from "vitest";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { install, type ProgramName } from "../../testkit/programs/programs.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";
import { mainImage } from "../../tools/image/config.ts";
import type { AnyCluster } from "./cluster/cluster.ts";
import { loadImage } from "./cluster/load-image.ts";
import { existingKubeconfig, type OpenCluster, useCluster } from "./cluster-fixture.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";
import { repository } from "./production-manifest-fixture.ts";
import { actWhilePaying, installProduction } from "./production-swarm.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";

export type Act<Context = ScenarioContext> = (context: Context) => Promise<string>;

/**
 * Starts a cluster with the production swarm before the file's first scenario, and returns functions that define
 * scenarios on it. `programs` are those that they need on this machine's own nodes. `asShipped`: only the sample's
 * hosts and sizes are replaced, and the nodes have only its image.
 */
export function useProduction(programs: readonly ProgramName[] = [], { asShipped = false } = {}) {
  // Each further image would cost half a minute.
  const loadItsImage = (cluster: AnyCluster) => loadImage(cluster, mainImage, `${repository}:0.1.0`);
  const openCluster = useCluster(undefined, asShipped ? loadItsImage : undefined);
  const defer = useCleanup();
  let opened: OpenCluster;
  let context: ScenarioContext;

  beforeAll(async () => {
    // Compiling them later would stall the swarm.
    install("versitygw");
    if (existingKubeconfig === undefined) for (const name of programs) install(name);
    opened = await openCluster();
    openTerminal(opened.suite);
    context = await installProduction(opened, 8, defer, asShipped);
  });

  function underLoad(title: string, act: Act): void {
    scenario(title, async () => {
      const { gapMs, figures } = await actWhilePaying(context, act);
      recordBound("kubernetes/commit-gap", gapMs * hostSpeed());
      return figures;
    });
  }

  function underLoadHere(title: string, act: Act<LocalScenarioContext>): void {
    scenario(`${title} (on nodes of this machine)`, async ({ skip }) => {
      const cluster = opened.own ?? skip("the nodes of E2E_KUBECONFIG are out of reach");
      const { gapMs, figures } = await actWhilePaying(context, () => act({ ...context, cluster }));
      recordBound("kubernetes/local-commit-gap", gapMs * hostSpeed());
      return figures;
    });
  }

  return { underLoad, underLoadHere, context: () => context };
}
