/** The archiver's process. It runs in a pod of its own, so that no validator has the credentials of a store. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { z } from "zod";
import { applyKeyExchangePolicy } from "../../lib/net/key-exchange.ts";
import { listenHost } from "../../lib/net/listen-host.ts";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { createLog } from "../rpc/logging.ts";
import { openArchiveStores, startArchiver } from "./archiver.ts";
import { archiverSchema } from "./config.ts";
import { resetIndex } from "./writer.ts";

const help = `archiver [reindex] --config FILE

Writes settled blocks, private payloads and audit trails to an object store, and serves them until SIGTERM or SIGINT.

  reindex   discard the index and exit; the running archiver builds it again from the blocks

docs/operations/archive.md describes FILE.
`;

async function main(): Promise<number> {
  applyKeyExchangePolicy();
  const { values, positionals } = parseArgs({
    options: { config: { type: "string" }, help: { type: "boolean", short: "h" } },
    allowPositionals: true,
  });
  const [file, command] = [values.config, positionals.join(" ")];
  if (values.help || file === undefined || !["", "reindex"].includes(command)) {
    process.stderr.write(help);
    return values.help ? 0 : 2;
  }
  const settings = (): unknown => JSON.parse(readFileSync(file, "utf8"));
  if (command === "reindex") {
    const config = archiverSchema.parse(settings());
    const { blobs, unlocked } = await openArchiveStores(config);
    await resetIndex(blobs.store, unlocked, followedChainOf(config).chainId);
    return 0;
  }
  // By default V8 lets the heap grow to four times what is live.
  setFlagsFromString("--heap-growing-percent=50");
  const stopped = Promise.race([once(process, "SIGTERM"), once(process, "SIGINT")]);
  const archiver = await startArchiver(settings, createLog({ level: "info", seat: "archiver" }));
  const { listen, healthPort } = archiverSchema.parse(settings());
  // Readiness ignores the store: an unready pod has no DNS name, and callers would not learn the store's fault.
  if (healthPort)
    await once(
      createServer((_, response) => response.end("ok\n")).listen(healthPort, listenHost(listen.host)),
      "listening",
    );
  await stopped;
  await archiver.stop();
  return 0;
}

try {
  process.exit(await main());
} catch (error) {
  process.stderr.write(`${error instanceof z.ZodError ? z.prettifyError(error) : String(error)}\n`);
  process.exit(1);
}
