/** What a reader of the tutorial begins with: an empty cluster, and a clone of this repository. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lazy } from "../../testkit/scenario.ts";
import { root } from "../../tools/image/bundle.ts";
import { existingKubeconfig, useCluster } from "./cluster-fixture.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";

export const isLocal = existingKubeconfig === undefined;

/** Returns a function that opens the cluster, with terminals in an empty folder and in the clone. */
export function useTutorialCluster() {
  const openCluster = useCluster(isLocal ? ["eu-west-1", "eu-north-1", "us-east-1", "ap-south-1"] : undefined);
  return lazy(async () => {
    const { suite, cluster } = await openCluster();
    const { directory, env } = openTerminal(suite);
    // The nodes already have the images of these sources, so `docker` only prints its arguments.
    writeFileSync(join(directory, "bin", "docker"), '#!/bin/sh\necho "not run: docker $*"\n', { mode: 0o755 });
    return { suite, cluster, folder: { directory, env }, clone: { directory: root, env } };
  });
}
