/** The netting agent's process: one group, one volume. */
import { readFileSync, watchFile } from "node:fs";
import { parseArgs } from "node:util";
import { type Logger, pino } from "pino";
import { collectDefaultMetrics } from "prom-client";
import { z } from "zod";
import { claimDirectory } from "../lib/fs/data-format-version.ts";
import { createKeyring } from "../lib/keys/keyring.ts";
import { applyKeyExchangePolicy } from "../lib/net/key-exchange.ts";
import { startAgent } from "./agent.ts";
import { connectValidators, createChain } from "./chain.ts";
import { agentSchema } from "./config.ts";
import { openProver } from "./prover-process.ts";
import { openStore } from "./store.ts";

const help = `netting --config FILE

Runs the agent of a netting group until SIGTERM or SIGINT. SIGUSR2 starts a cycle at once.

docs/operations/netting.md describes FILE.
`;

const dataFormat = 1;
const explain = (error: unknown) => (error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message);
const readConfig = (file: string) => agentSchema.parse(JSON.parse(readFileSync(file, "utf8")));

function watchValidators(file: string, log: Logger) {
  const pool = connectValidators(readConfig(file));
  watchFile(file, { interval: 2_000 }, () => {
    try {
      pool.use(readConfig(file));
    } catch (error) {
      log.error({ error: explain(error) }, "configuration-refused");
    }
  });
  return pool;
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: { config: { type: "string" }, help: { type: "boolean", short: "h" } } });
  if (values.help || values.config === undefined) {
    process.stderr.write(help);
    return values.help ? 0 : 2;
  }
  applyKeyExchangePolicy();
  const stop = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => stop.abort());
  const config = readConfig(values.config);
  const log = pino({
    base: { group: config.group },
    messageKey: "event",
    formatters: { level: (level) => ({ level }) },
  });
  const refusal = await claimDirectory(config.dataDir, dataFormat, ["agent.sqlite"]);
  if (refusal !== "") throw new Error(refusal);
  const keyring = createKeyring();
  const key = await keyring.openArgument(config.key);
  if (key.kind === "failed") throw new Error(key.reason);
  const prover = config.prover && (await openProver(config.prover));
  const pool = watchValidators(values.config, log);
  const chain = createChain(config.group, () => pool.validators, pool.unlistedPower);
  const store = openStore(config.dataDir);
  const agent = await startAgent({ config, chain, store, signer: key.signer, prover, log, signal: stop.signal });
  process.on("SIGUSR2", agent.cutOff);
  collectDefaultMetrics({ register: agent.monitor.registry });
  await agent.stopped;
  store.close();
  keyring.close();
  return 0;
}

try {
  process.exit(await main());
} catch (error) {
  process.stderr.write(`${explain(error)}\n`);
  process.exit(1);
}
