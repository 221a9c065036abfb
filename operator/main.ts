/** The operator's process in a cluster: `node operator/main.ts --image IMAGE`; `--help` lists its options. */
import { randomUUID } from "node:crypto";
import { ExitError, exitCodes } from "../lib/service/exit.ts";
import { serveProbes } from "../lib/service/probes.ts";
import { runService, type Service } from "../lib/service/run.ts";
import { followTls } from "../lib/service/tls-files.ts";
import packageJson from "../package.json" with { type: "json" };
import { createServedChains } from "./apply/served-chains.ts";
import { createWrappingKeys } from "./apply/wrapping-key-secret.ts";
import { createCertificates } from "./certificates/swarm-certificates.ts";
import { createClusterKeys } from "./certificates/trial-keys.ts";
import { type OperatorSettings, parseOptions } from "./cluster/command-line-options.ts";
import { waitForCurrentCrds, waitForOutdatedCrds } from "./cluster/crd-check.ts";
import { createOperatorLog } from "./cluster/log.ts";
import { clusterPlatform } from "./cluster/platform.ts";
import { startOperator } from "./controller.ts";
import { createApiClient } from "./kube/api-client.ts";
import { systemClock } from "./kube/clock.ts";
import { createMetrics } from "./kube/metrics.ts";
import { createNeedsWatch } from "./needs/watch.ts";
import { authoritySecret } from "./objects/names.ts";
import { createReachLookup } from "./observe/reach.ts";
import { createValidatorClients } from "./observe/validator-clients.ts";

/** Unique to this process: a restarted container must not take its predecessor's lease for its own. */
const processId = randomUUID();
const identityOf = ({ podName }: OperatorSettings) => `${podName}-${processId}`;

/** Runs until a signal, and releases the lease. */
async function run(settings: OperatorSettings, { log, signal, crash }: Service): Promise<void> {
  const { credentials: files } = settings;
  const onUnusable = (error: string) => log.warn({ error }, "certificate-unusable");
  const credentials = files && followTls(() => files, { onUnusable });

  const metrics = createMetrics();
  let operator: ReturnType<typeof startOperator> | undefined;
  let waitingFor = "starting";
  // A follower is ready too, since it can take over at any time.
  const ready = () => operator?.ready() ?? waitingFor;
  const alive = () => operator?.alive() ?? "";
  // The ports come first, so that a process which cannot bind them never takes the lease.
  const servers = await Promise.all(
    settings.addresses.map((address) => serveProbes(address, { scrape: metrics.scrape, alive, ready })),
  );

  const clock = systemClock;
  const random = Math.random;
  const userAgent = `validatorswarm-operator/${packageJson.version}`;
  const api = createApiClient({ config: settings.config, clock, userAgent });
  const { lease, scope } = settings;
  const namespaces = scope.kind === "cluster" ? "all" : scope.namespaces.join(",");
  const ports = servers.map(({ port }) => port).join(",");
  log.info({ version: packageJson.version, namespaces, lease: `${lease.namespace}/${lease.name}`, ports }, "started");

  // Meanwhile this process is not ready and takes no lease, so an upgrade stops and the old operator goes on leading.
  await waitForCurrentCrds({ api, clock, signal }, ({ kind, message }) => {
    waitingFor = message;
    log.error({ problem: message }, `crds-${kind}`);
  });
  if (signal.aborted) return;
  // The next start waits as above.
  void waitForOutdatedCrds({ api, clock, signal }).then(
    (problem) => problem && crash(new ExitError(exitCodes.crashed, problem.message)),
  );

  const secret = { namespace: lease.namespace, name: authoritySecret };
  const certificates = createCertificates({ api, clock, signal, secret, files: credentials?.reload });
  const validators = createValidatorClients({
    clock,
    random,
    credentials: certificates.credentials,
    onChange: (swarm) => operator?.enqueue(swarm),
  });
  const events = createOperatorLog(log);
  operator = startOperator({
    api,
    clock,
    random,
    scope,
    metrics,
    signal,
    identity: identityOf(settings),
    lease,
    uniqueId: randomUUID,
    platform: {
      ...clusterPlatform(settings.image, settings.namespace, settings.extensionsImage),
      bankEndpoints: settings.bankEndpoints,
    },
    validators,
    keys: createClusterKeys(api, signal),
    certificates,
    reachOf: createReachLookup(),
    wrappingKeys: createWrappingKeys({ api, clock, signal }),
    servedChains: createServedChains({ api, clock, signal }),
    needs: createNeedsWatch({ api, clock, signal, issuesCertificates: files === undefined }),
    onAction: events.action,
    onProblem: events.problem,
    onObservation: events.observation,
  });

  const end = await operator.done;
  // Running work may still write while another operator holds the lease, so the process exits at once.
  if (end.kind === "stuck") throw new ExitError(exitCodes.crashed, "A reconcile was running after leadership ended.");
  await Promise.all([validators.close(), ...servers.map((server) => server.close())]);
  api.close();
}

await runService({
  configure: (args) => parseOptions(args, process.env),
  log: (settings) => ({ level: settings.logLevel, fields: { operator: identityOf(settings) } }),
  // A bug in one swarm's background work must not stop the reconciliation of the others.
  survivesRejections: true,
  run,
});
