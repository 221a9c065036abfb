/**
 * `npm run e2e:install`: installs everything as people do: the image without a container tool, the Helm chart and every
 * manifest on a real API server. Ends with `N passed, N failed`. Needs root and util-linux.
 */
import { createSuite } from "../api/suite.ts";
import { buildBinary } from "../control-plane/build.ts";
import { startControlPlane } from "../control-plane/control-plane.ts";
import { runChartScenarios } from "./chart.ts";
import { runImageScenarios } from "./image.ts";
import { runManifestScenarios } from "./manifests.ts";
import { runReleaseScenarios } from "./release.ts";

const binary = await buildBinary(console.log);
const plane = await startControlPlane(binary);
const suite = createSuite(plane);
// The chart has to own the definitions that it installs, so the part that applies them by hand comes after it.
const parts = {
  image: () => runImageScenarios(suite),
  release: () => runReleaseScenarios(suite, binary),
  chart: () => runChartScenarios(suite, binary.helm),
  manifests: () => runManifestScenarios(suite),
};
const wanted = process.argv.slice(2);
try {
  for (const [name, run] of Object.entries(parts)) if (wanted.length === 0 || wanted.includes(name)) await run();
} finally {
  suite.close();
  await plane.stop();
}
suite.end();
