/** The archiver's process. It runs in a pod of its own, so that no validator has the credentials of a store. */

import { fromConfigFile, type Invocation } from "../../lib/service/arguments.ts";
import { followLogLevel } from "../../lib/service/log.ts";
import { createTableMetrics } from "../../lib/service/metrics.ts";
import { serveProbes } from "../../lib/service/probes.ts";
import { reachRoutes } from "../../lib/service/reach.ts";
import { runService, type Service } from "../../lib/service/run.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { createLog } from "../../validator/rpc/monitoring/logging.ts";
import { startArchiver } from "./archiver.ts";
import { type ArchiverConfig, archiverProgram, isWritten } from "./config.ts";
import { openArchiveStores } from "./destination.ts";
import { contactBuckets } from "./first-contact.ts";
import { adoptHead, resetIndex } from "./writer.ts";

const openWritten = async (config: ArchiverConfig) =>
  (await openArchiveStores(config)).filter((_, at) => isWritten(config, at));

async function reindex(config: ArchiverConfig): Promise<void> {
  const { chainId } = followedChainOf(config);
  for (const stores of await openWritten(config)) {
    const head = await stores.heads.load(chainId);
    if (head) await resetIndex(stores, chainId, head);
  }
}

async function adopt(config: ArchiverConfig): Promise<void> {
  for (const stores of await openWritten(config)) await adoptHead(stores, followedChainOf(config));
}

async function run(
  { command, config, reload }: Invocation<ArchiverConfig>,
  { log, signal, stopping }: Service,
): Promise<void> {
  if (command === "reindex") return reindex(config);
  if (command === "adopt") return adopt(config);
  followLogLevel(log, () => reload(log).log.level);
  const archiver = await startArchiver(() => reload(log), createLog(log));
  const address = config.healthPort === undefined ? undefined : { host: config.listen.host, port: config.healthPort };
  const uncontacted = contactBuckets(config, signal);
  const routes = reachRoutes(() => [...archiver.storeFaults(), ...uncontacted()]);
  // Readiness ignores the store: an unready pod has no DNS name, and callers would not learn the store's fault.
  const probes = address && (await serveProbes(address, { scrape: createTableMetrics({}).scrape, routes }));
  log.info({ rpcPort: archiver.port, metricsPort: probes?.port }, "started");
  await stopping;
  await archiver.stop();
}

await runService({
  configure: fromConfigFile(archiverProgram),
  log: ({ config }) => ({ level: config.log.level, fields: { seat: "archiver" } }),
  // A round's buffers count as growth. With less room, each round under load would end in a full collection.
  maxHeapGrowthPercent: 200,
  run,
});
