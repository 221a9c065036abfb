/** `swarm sql QUERY` */

import { readFileSync } from "node:fs";
import { isSea } from "node:sea";
import type { PGlite } from "@electric-sql/pglite";
import type { Connection } from "../../client/connect.ts";
import type { RangeSource } from "../../client/range-follower.ts";
import { agreedHeight } from "../../client/trust.ts";
import { type ExportedChain, exportedChainOf } from "../../exporter/chain.ts";
import { createExport } from "../../exporter/export.ts";
import { createPostgresSink } from "../../exporter/postgres/sink.ts";
import { ExportStoppedError, messageOf } from "../../exporter/status.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { maxRangeBytes } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { failed } from "../cluster/api-error-messages.ts";
import { findGenesis, type OpenAccess, type ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { remedies } from "../cluster/trusted-chain.ts";
import { connectValidators, trustIn } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { withLocalBooks } from "./local-books.ts";
import { printQuery } from "./print-query.ts";

export interface SqlOptions extends ValidatorOptions {
  readonly archive?: string;
  /** Files. */
  readonly genesis?: string;
  readonly anchor?: string;
  readonly csv: boolean;
  readonly rebuild: boolean;
  readonly startFromBalances: boolean;
}

/** A settled block becomes provable with a later header. These bound the wait for it. */
const pollMs = 250;
const maxPolls = 40;
const progressMs = 2_000;

async function loadChain(open: OpenAccess, { swarm, genesis, anchor, startFromBalances }: SqlOptions) {
  const found = genesis === undefined ? await findGenesis(open, swarm) : undefined;
  if (found?.kind === "failed") return found;
  const read = (file: string | undefined, published = "") => (file ? readFileSync(file, "utf8") : published);
  try {
    const chain = exportedChainOf({
      genesis: read(genesis, found?.document),
      anchor: read(anchor, found?.anchor),
      startFromBalances,
    });
    const expired = checkExpiry(chain.anchor, { now: Date.now() });
    if (expired) return failed(exitCodes.refused, `Cannot verify: ${expired.reason}. ${remedies["anchor-expired"]}`);
    return { kind: "loaded", chain } as const;
  } catch (error) {
    return failed(exitCodes.usage, `The genesis document or anchor cannot be used: ${messageOf(error)}.`);
  }
}

/** Returns undefined if too few validators show their status to this caller. */
async function settledHeightOf(validators: readonly Connection[]): Promise<number | undefined> {
  const heights = new Map<string, number>();
  const asked = validators.map(async ({ url, admin }) => {
    const { settledHeight } = await admin.getStatus({}, { timeoutMs: 2_000 });
    heights.set(url, Number(settledHeight));
  });
  await Promise.allSettled(asked);
  return agreedHeight(trustIn(validators), heights);
}

/** Exports at least up to `settled`, so that the query sees a payment that was just made. */
async function update(database: PGlite, chain: ExportedChain, sources: RangeSource[], settled: number, output: Output) {
  const connection = { query: database.query.bind(database), exec: database.exec.bind(database), async close() {} };
  const reached = new AbortController();
  let target = settled;
  let exported = 0;
  let reportedAt = performance.now();
  const noteStart = (height: number) => output.error(`The books begin with the balances of block ${height}.`);
  const awaitsBalances = () => chain.startFromBalances && exported === 0;
  const { catchUp } = createExport({
    chain,
    restoredChainId: chain.chainId,
    sources,
    signal: reached.signal,
    sink: createPostgresSink(async () => connection, "public"),
    onRefused: (source, reason) => output.error(`Refused a block range of ${source}: ${reason}.`),
    onOpened: (cursor) => cursor?.startHeight && noteStart(cursor.startHeight),
    onStartedFromBalances: noteStart,
    onProgress({ height, head }) {
      target ||= head;
      exported = height;
      if (awaitsBalances()) return;
      if (height >= target) return reached.abort();
      if (performance.now() < reportedAt + progressMs) return;
      reportedAt = performance.now();
      output.error(`Read ${height} of ${target} blocks.`);
    },
  });
  for (let polls = 0; polls < maxPolls && !reached.signal.aborted; polls++) {
    await catchUp();
    await sleep(pollMs, reached.signal);
  }
  if (awaitsBalances()) throw new ExportStoppedError("SourcesUnavailable", "no validator has proven its balances yet");
  if (exported < target) output.error(`The books end at block ${exported}; block ${target} cannot be proven yet.`);
}

export async function runSql(open: OpenAccess, query: string, options: SqlOptions, output: Output): Promise<ExitCode> {
  if (isSea()) return output.fail(exitCodes.usage, "The plugin has no database. Run npx swarm sql in a checkout.");
  const loaded = await loadChain(open, options);
  if (loaded.kind === "failed") return output.fail(loaded.code, loaded.reason);
  const found = await connectValidators(open, options, maxRangeBytes);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  const { validators, archives } = found;
  const sources = [...validators, ...archives].map((each) => ({
    name: each.url,
    settlement: each.settlement,
    archive: archives.includes(each),
  }));
  const settled = await settledHeightOf(validators);
  if (settled === undefined) output.error("Too few validators show their height: the newest bookings may be missing.");
  try {
    return await withLocalBooks(
      loaded.chain,
      { rebuild: options.rebuild, progress: output.error },
      async (database) => {
        await update(database, loaded.chain, sources, settled ?? 0, output);
        return printQuery(database, query, options.csv, output).then(
          () => exitCodes.ok,
          (error) => output.fail(exitCodes.usage, `The query failed: ${messageOf(error)}. --help lists the views.`),
        );
      },
    );
  } catch (error) {
    if (!(error instanceof ExportStoppedError))
      return output.fail(exitCodes.failed, `The local database failed: ${messageOf(error)}. Try --rebuild.`);
    const code = error.reason === "SourcesUnavailable" ? exitCodes.unreachable : exitCodes.failed;
    const remedy = error.reason === "RangeMissing" ? " Try --rebuild --start-from-balances." : "";
    return output.fail(code, `The books cannot be brought up to date: ${error.message}.${remedy}`);
  }
}
