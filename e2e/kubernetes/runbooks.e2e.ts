/** What people on call do with the production swarm. */
import { scenario } from "../../testkit/scenario.ts";
import { isLong } from "../../testkit/size.ts";
import { testAutoscaling } from "./autoscaling.ts";
import { useProduction } from "./production-scenarios.ts";
import { testDisasterRecovery, testGovernance, testRunbooks, testSeatReplacement } from "./runbook-scenarios.ts";
import { testTracing } from "./tracing.ts";

const { underLoad, underLoadHere, context } = useProduction(["prometheus", "otlp-receiver"]);

underLoadHere("tracing: a payment produces one end-to-end trace at a real receiver", testTracing);
if (isLong) underLoadHere("autoscaling: gateways and seats follow Prometheus' metrics", testAutoscaling);
underLoad("runbooks: the diagnostic commands of operations/on-call.md and every runbook", testRunbooks);
underLoad("governance: funding an account, onboarding a bank, rotating a governance key", testGovernance);
if (isLong) underLoad("replacement: a seat gets new keys", testSeatReplacement);
// Loses the payments since the checkpoint, so it comes last and without load.
if (isLong) scenario("disaster: a new swarm goes on from a checkpoint", () => testDisasterRecovery(context()));
