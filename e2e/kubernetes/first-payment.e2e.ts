/** `npm run e2e:first-payment`: follows docs/operations/install.md on a cluster of its own. */
import { scenario } from "../../testkit/scenario.ts";
import { useCluster } from "./cluster-fixture.ts";
import { testFirstPayment } from "./install-guide-walkthrough.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";

const openCluster = useCluster();

scenario("from an empty cluster to a settled payment", async () => {
  const { suite } = await openCluster({ withNextRelease: false });
  openTerminal(suite);
  return testFirstPayment(suite);
});
