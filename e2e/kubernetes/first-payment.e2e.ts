/** `npm run e2e:first-payment`: follows docs/operations/install.md on a cluster of its own. */
import { scenario } from "../fixtures.ts";
import { useCluster } from "./cluster-fixture.ts";
import { testFirstPayment } from "./first-payment.ts";
import { openTerminal } from "./terminal.ts";

const openCluster = useCluster();

scenario("from an empty cluster to a settled payment", async () => {
  const { suite, tools } = await openCluster({ withNextRelease: false });
  openTerminal(suite, tools);
  return testFirstPayment(suite);
});
