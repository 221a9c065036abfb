/**
 * `npm run e2e:rollouts`: rollouts, canaries and checkpoints of real processes under a constant load of at least 1,000
 * payments/s. About 16 minutes.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { blueGreen } from "./blue-green.ts";
import { canary } from "./canary.ts";
import { faultyReleases } from "./faulty-releases.ts";
import { gateways } from "./gateways.ts";
import { killedOperator } from "./killed-operator.ts";
import { adjacent } from "./protocol-version-upgrade.ts";
import { restore } from "./restore-from-checkpoint.ts";
import { shadow } from "./shadow-execution.ts";

/** Each scenario has its own directory and ports, so that none disturbs another. */
const scenarios = [restore, canary, shadow, blueGreen, faultyReleases, killedOperator, adjacent, gateways];
const firstPort = 19_200;
const portsEach = 1_000;

const directory = useLogDirectory("swarm-rollouts-");
for (const [index, { name, run }] of scenarios.entries())
  scenario(name, () => {
    const own = join(directory, name);
    mkdirSync(own);
    return run({ directory: own, portBase: firstPort + index * portsEach });
  });
