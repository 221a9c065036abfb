/** The README's and the tutorial's way from an empty cluster to a settled payment. */
import { beforeAll } from "vitest";
import { scenario } from "../../testkit/scenario.ts";
import { type OpenCluster, useCluster } from "./cluster-fixture.ts";
import { testFirstPayment, testReadmePath } from "./install-guide-walkthrough.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";

const openCluster = useCluster();
let opened: OpenCluster;

beforeAll(async () => {
  opened = await openCluster();
  openTerminal(opened.suite);
});

scenario("readme: from a clone to a settled payment", () => testReadmePath(opened.suite));
scenario("first-payment: from an empty cluster to a settled payment, and back", () => testFirstPayment(opened.suite));
