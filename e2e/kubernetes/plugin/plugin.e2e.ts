/** `kubectl swarm` against a real API server, beside real kubectl. */
import { describe } from "vitest";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { defineCommandScenarios } from "./commands.ts";
import { defineKubeconfigScenarios } from "./kubeconfigs.ts";

const directory = useLogDirectory("kubernetes-plugin-");
const defer = useCleanup();
const plane = await startRealControlPlane(kubernetesUnderTest());
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);

describe("kubeconfigs", () => defineKubeconfigScenarios(suite, directory));
describe("commands", () => defineCommandScenarios(suite, directory));
