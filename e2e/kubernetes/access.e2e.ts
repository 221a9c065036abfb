/** Who can reach the production swarm and its keys, also while its certificates are replaced. */
import { testNetworkAccess, testSecretAccess } from "./access-control.ts";
import { useProduction } from "./production-scenarios.ts";
import { testCertificateRotation } from "./runbook-scenarios.ts";

const { underLoad, underLoadHere } = useProduction([], { asShipped: true });

underLoad("network-access: no client without a certificate, no pod beyond its NetworkPolicy", testNetworkAccess);
underLoad("keys: an account without a role reads no keys", testSecretAccess);
underLoadHere("certificates: every certificate is replaced, and their authority", testCertificateRotation);
