/**
 * Installs everything as people do: the image without a container tool, a release, and the Helm chart on an API server
 * that has none of our definitions yet. Needs root and util-linux.
 */
import { describe } from "vitest";
import { startControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { useCleanup } from "../../../testkit/scenario.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { defineChartScenarios } from "./chart.ts";
import { defineImageScenarios } from "./image.ts";
import { defineReleaseScenarios } from "./release.ts";

const defer = useCleanup();
const plane = await startControlPlane({ kubernetes: kubernetesUnderTest() });
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);

describe("image", defineImageScenarios);
describe("release", () => defineReleaseScenarios(suite));
describe("chart", () => defineChartScenarios(suite));
