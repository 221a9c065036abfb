/**
 * `npm run e2e:install`: installs everything as people do: the image without a container tool, the Helm chart and every
 * manifest on a real API server. Needs root and util-linux.
 */
import { afterAll, describe } from "vitest";
import { startControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { install } from "../../../testkit/programs.ts";
import { createSuite } from "../api/api-clients-fixture.ts";
import { defineChartScenarios } from "./chart.ts";
import { defineImageScenarios } from "./image.ts";
import { defineManifestScenarios } from "./manifests.ts";
import { defineReleaseScenarios } from "./release.ts";

const plane = await startControlPlane();
const suite = createSuite(plane);
afterAll(async () => {
  suite.close();
  await plane.stop();
});

// The chart has to own the definitions that it installs, so the part that applies them by hand comes after it.
const parts = {
  image: defineImageScenarios,
  release: () => defineReleaseScenarios(suite),
  chart: () => defineChartScenarios(suite, install("helm")),
  manifests: () => defineManifestScenarios(suite),
};
for (const [name, define] of Object.entries(parts)) describe(name, define);
