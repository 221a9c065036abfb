/** The netting agent's process: one group, one volume. */
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import { isDeviceReference } from "../lib/keys/key-reference-parser.ts";
import { createKeyring } from "../lib/keys/keyring.ts";
import { fromConfigFile, type Invocation } from "../lib/service/arguments.ts";
import { reloadMs } from "../lib/service/config.ts";
import { ExitError, exitCodes, UsageError } from "../lib/service/exit.ts";
import { serveProbes } from "../lib/service/probes.ts";
import { runService, type Service } from "../lib/service/run.ts";
import { startAgent } from "./agent.ts";
import { connectValidators, createChain } from "./chain.ts";
import { type AgentConfig, agentProgram } from "./config.ts";
import { openProver } from "./prover-process.ts";
import { openStore } from "./store.ts";

const dataFormat = 1;

async function run({ config, reload }: Invocation<AgentConfig>, { log, signal }: Service): Promise<void> {
  const refusal = await claimDirectory(config.dataDir, dataFormat, ["agent.sqlite"]);
  if (refusal !== "") throw new ExitError(exitCodes.format, refusal);
  const keyring = createKeyring();
  const key = await keyring.openArgument(config.key);
  // A device may come back; a file stays as it is.
  if (key.kind === "failed")
    throw isDeviceReference(config.key) ? new Error(key.reason) : new UsageError(`key: ${key.reason}`);
  const prover = config.prover && (await openProver(config.prover));
  const pool = connectValidators(config);
  setInterval(() => pool.use(reload(log)), reloadMs);
  const chain = createChain(config.group, () => pool.validators, pool.unlistedPower);
  if (signal.aborted) return;
  const store = openStore(config.dataDir);
  const agent = await startAgent({ config, chain, store, signer: key.signer, prover, log, signal });
  process.on("SIGUSR2", agent.cutOff);
  // Probes ignore the chain: a restart would not help, and members can still fetch settled cycles.
  const { host, port } = config.listen;
  const probes = await serveProbes({ host, port: config.metricsPort }, { scrape: agent.monitor.scrape });
  log.info({ port, metricsPort: probes.port, slots: prover?.slots }, "started");
  await agent.stopped;
  store.close();
  keyring.close();
}

await runService({
  configure: fromConfigFile(agentProgram),
  log: ({ config }) => ({ fields: { group: config.group } }),
  run,
});
