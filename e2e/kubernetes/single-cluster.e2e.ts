/**
 * A new user follows the guide with `manifests/production.yaml` in a bank's network: a private authority, a proxy as
 * the only way out, and no static keys. The setup runs the guide's commands, in which preflight fails and then passes.
 */
import { scenario } from "../../testkit/scenario.ts";
import { testOnlyWayOut } from "./access-control.ts";
import { useProduction } from "./production-scenarios.ts";
import { testFirstArchivedPayment, testLaterFaults } from "./single-cluster.ts";

const { underLoadHere, context } = useProduction([], { asShipped: true });

scenario("single-cluster: a new user's first payment reaches the archive", () => testFirstArchivedPayment(context()));
scenario("single-cluster: status and preflight name what breaks later", () => testLaterFaults(context()));
underLoadHere("single-cluster: the proxy is the only way out", testOnlyWayOut);
