/**
 * The production sample as it is shipped, in a bank's network: its first archived payment, and who can reach the swarm
 * and its keys, also while its certificates are replaced.
 */
import { scenario } from "../../testkit/scenario.ts";
import { testNetworkAccess, testOnlyWayOut, testSecretAccess } from "./access-control.ts";
import { useProduction } from "./production-scenarios.ts";
import { testCertificateRotation } from "./runbook-scenarios.ts";
import { testFirstArchivedPayment, testLaterFaults } from "./single-cluster.ts";

const { underLoad, underLoadHere, context } = useProduction([], { asShipped: true });

scenario("single-cluster: a new user's first payment reaches the archive", () => testFirstArchivedPayment(context()));
scenario("single-cluster: status and preflight name what breaks later", () => testLaterFaults(context()));
underLoadHere("single-cluster: the proxy is the only way out", testOnlyWayOut);
underLoad("network-access: no client without a certificate, no pod beyond its NetworkPolicy", testNetworkAccess);
underLoad("keys: an account without a role reads no keys", testSecretAccess);
underLoadHere("certificates: every certificate is replaced, and their authority", testCertificateRotation);
