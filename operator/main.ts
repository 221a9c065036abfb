/** The operator's process in a cluster: `node operator/main.ts --image IMAGE`; `--help` lists its options. */
import { randomUUID } from "node:crypto";
import packageJson from "../package.json" with { type: "json" };
import { createClusterKeys } from "./apply/read-key-secrets.ts";
import { createCertificates } from "./certificates/swarm-certificates.ts";
import { openCredentials } from "./cluster/client-certificate-reloader.ts";
import { exitCodes, type OperatorSettings, parseOptions } from "./cluster/command-line-options.ts";
import { createOperatorLog, type OperatorLog } from "./cluster/log.ts";
import { clusterPlatform } from "./cluster/platform.ts";
import { startOperator } from "./controller.ts";
import { createApiClient } from "./kube/api-client.ts";
import { systemClock } from "./kube/clock.ts";
import { type Probes, startProbes } from "./kube/health-and-metrics-server.ts";
import { createMetrics } from "./kube/metrics.ts";
import { operatorName } from "./objects/names.ts";
import { createValidatorClients } from "./observe/validator-clients.ts";

/** Runs until a signal; resolves with the exit code once everything has stopped. */
async function run(settings: OperatorSettings, identity: string, log: OperatorLog): Promise<number> {
  const { credentials: files } = settings;
  const credentials = files && openCredentials(files, (reason) => log.emit("warn", "credentials-unusable", { reason }));
  if (credentials?.kind === "failed") {
    log.emit("fatal", "credentials-unusable", { reason: credentials.reason });
    return exitCodes.usage.code;
  }
  const stop = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.once(signal, () => {
      log.emit("info", "stopping", { signal });
      stop.abort();
    });

  const clock = systemClock;
  const random = Math.random;
  const metrics = createMetrics();
  const userAgent = `validatorswarm-operator/${packageJson.version}`;
  const api = createApiClient({ config: settings.config, clock, userAgent });
  const { lease, scope } = settings;
  const secret = { namespace: lease.namespace, name: authoritySecret };
  const certificates = createCertificates({ api, clock, signal: stop.signal, secret, files: credentials?.current });
  const validators = createValidatorClients({
    clock,
    random,
    credentials: certificates.credentials,
    onChange: (swarm) => operator.enqueue(swarm),
  });
  const operator = startOperator({
    api,
    clock,
    random,
    scope,
    metrics,
    signal: stop.signal,
    identity,
    lease,
    uniqueId: randomUUID,
    platform: clusterPlatform(settings.image, settings.namespace),
    validators,
    keys: createClusterKeys(api, stop.signal),
    certificates,
    onAction: log.action,
    onProblem: log.problem,
    onObservation: log.observation,
  });
  // `done` is awaited below; this keeps an earlier rejection from ending the process unreported.
  operator.done.catch(() => {});
  const servers: Probes[] = [];
  try {
    for (const address of settings.addresses)
      servers.push(await startProbes({ ...address, metrics, alive: operator.alive, ready: operator.ready }));
  } catch (error) {
    log.emit("fatal", "address-in-use", { error: messageOf(error) });
    stop.abort();
    await operator.done;
    return exitCodes.usage.code;
  }
  log.emit("info", "started", {
    version: packageJson.version,
    namespaces: scope.kind === "cluster" ? "all" : scope.namespaces.join(","),
    lease: `${lease.namespace}/${lease.name}`,
    ports: servers.map(({ port }) => port).join(","),
  });

  const end = await operator.done;
  if (end.kind === "stuck") {
    // Running work may still write while another operator holds the lease, so the process exits at once.
    log.emit("fatal", "stuck", { reason: "A reconcile was still running after leadership ended." });
    return exitCodes.crashed.code;
  }
  await Promise.all([validators.close(), ...servers.map((server) => server.close())]);
  api.close();
  log.emit("info", "stopped");
  return exitCodes.stopped.code;
}

/** All operators of a namespace share this Secret, whatever their leases are called. */
const authoritySecret = `${operatorName}-authority`;

const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
const errorFields = (error: unknown) => ({
  error: messageOf(error),
  stack: error instanceof Error ? (error.stack ?? "") : "",
});

const parsed = parseOptions(process.argv.slice(2), process.env);
if (parsed.kind === "exit") {
  process.exitCode = parsed.code;
} else {
  const { settings } = parsed;
  // The identity is unique to this process: a restarted container must not take its predecessor's lease for its own.
  const identity = `${settings.podName}-${randomUUID()}`;
  const log = createOperatorLog({ level: settings.logLevel, identity });
  // A bug in one swarm's background work must not stop the reconciliation of the others.
  process.on("unhandledRejection", (error) => log.emit("error", "unhandled-error", errorFields(error)));
  try {
    process.exitCode = await run(settings, identity, log);
  } catch (error) {
    log.emit("fatal", "fatal", errorFields(error));
    process.exitCode = exitCodes.crashed.code;
  }
  process.exit();
}
