/** One run: a new archiver process stores the day, and then serves bank 0's statement to the gateway's code. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { LookupScope } from "../../gateway/chain/message-lookup.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { cpuSeconds, transferredBytes } from "../../testkit/process-stats.ts";
import type { Values } from "../turns.ts";
import type { LoadedBuild } from "./build.ts";
import type { Day } from "./day.ts";

export interface RunOptions {
  /** Empty. */
  readonly directory: string;
  /** Where the archiver leaves a CPU profile. */
  readonly profile?: string | undefined;
}

/** Serves the day as a validator does. A call for a block after it is never answered, so the archiver then rests. */
export async function serveDay(build: LoadedBuild, { chain, ranges, payloads }: Day) {
  const { services } = build.scriptedServices();
  const begun = Promise.withResolvers<void>();
  const archived = Promise.withResolvers<void>();
  const host = build.scriptedHost({
    ...services,
    status: () => ({ ...services.status(), settledHeight: chain.ledger().executed.height }),
    directory: () => ({ ...services.directory(), chainId: chain.chainId }),
    async blockRange({ first }) {
      await begun.promise;
      if (ranges.has(first)) return ranges.get(first);
      archived.resolve();
      return new Promise(() => {});
    },
    async *privatePayloads(wanted) {
      for (const { message } of wanted) yield { message, content: payloads.get(toHex(message))! };
    },
  });
  const { url, rpc } = await build.startTestServer(host);
  return { url, begin: begun.resolve, archived: archived.promise, [Symbol.dispose]: () => void rpc.close() };
}

async function startArchiver(build: LoadedBuild, { chain }: Day, url: string, { directory, profile }: RunOptions) {
  const store = { directory: join(directory, "store") };
  const validators = [{ identity: "seat", url }];
  const genesis = build.canonicalJson(chain.genesis);
  const config = join(directory, "archiver.json");
  writeFileSync(
    config,
    JSON.stringify({ genesis, validators, destination: store, keys: store, intervalSeconds: 0.001 }),
  );
  const options = profile ? ["--cpu-prof", `--cpu-prof-dir=${profile}`] : [];
  const program = join(build.root, "archive/archiver/main.ts");
  const child = spawn(process.execPath, [...options, program, "--config", config], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const kill = () => child.kill();
  process.once("exit", kill);
  const exited = once(child, "exit");
  const started = Promise.withResolvers<number>();
  const failed = Promise.withResolvers<never>();
  failed.promise.catch(() => {});
  void exited.then(() => failed.reject(new Error("the archiver has ended")));
  createInterface(child.stdout).on("line", (line) => {
    const { rpcPort, error } = JSON.parse(line);
    if (rpcPort) started.resolve(rpcPort);
    if (error) failed.reject(new Error(line));
  });
  return {
    pid: child.pid!,
    port: await Promise.race([started.promise, failed.promise]),
    failed: failed.promise,
    storedBytes: () =>
      globSync("**", { cwd: store.directory, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0),
    async [Symbol.asyncDispose]() {
      process.off("exit", kill);
      kill();
      await exited;
    },
  };
}

/** Returns as much of a gateway's view of the chain as a statement needs. It has no validator to fall back on. */
function scopeOf({ chain }: Day, client: unknown): LookupScope {
  const { institutions, accounts } = chain.genesis;
  const directory = {
    name: "hub",
    chainDigest: chain.chainId,
    institutions: new Map(institutions.entries()),
    accounts: new Map(accounts.map(({ currency }, institution) => [institution, { currency, institution, name: "" }])),
    calendars: new Map([[978, chain.ledger().state.calendars["EUR"]]]),
    zonesOf: new Map(),
  };
  const scope = {
    directory,
    institution: 0,
    validators: [],
    archives: [{ seat: "archive", client }],
    timeoutMs: 60_000,
  };
  return scope as unknown as LookupScope;
}

/** Writes the camt.053 with all details, as the gateway's handler does. Throws unless it has every payment's names. */
async function writeStatement(build: LoadedBuild, day: Day, port: number): Promise<void> {
  using archive = build.connectValidator(`http://127.0.0.1:${port}`);
  const scope = scopeOf(day, archive.settlement);
  const read = build.openAccountHistory(scope, 0, new AbortController().signal);
  const books = { account: 0, calendar: scope.directory.calendars.get(978)!, allDays: [], read };
  const period = await build.findStatement(books, undefined);
  let named = 0;
  for await (const pieces of build.writePeriod([{ scope, books, period }], true))
    for (const piece of pieces) if (piece.includes("<Nm>Firma")) named += 1;
  if (named !== day.entries) throw new Error(`the statement names ${named} of ${day.entries} payments`);
}

export async function measureRun(build: LoadedBuild, day: Day, options: RunOptions): Promise<Values> {
  using validator = await serveDay(build, day);
  await using archiver = await startArchiver(build, day, validator.url, options);
  const { pid, failed } = archiver;
  const started = cpuSeconds(pid);
  validator.begin();
  await Promise.race([validator.archived, failed]);
  const archiving = cpuSeconds(pid) - started;

  const before = transferredBytes(pid);
  const began = performance.now();
  await writeStatement(build, day, archiver.port);
  const seconds = (performance.now() - began) / 1000;
  const after = transferredBytes(pid);
  return {
    "statement: read by the archiver, MB": (after.read - before.read) / 1e6,
    "statement: sent to the gateway, MB": (after.written - before.written) / 1e6,
    "statement: time, s": seconds,
    "archiving: CPU time, s": archiving,
    "archiving: stored, MB": archiver.storedBytes() / 1e6,
  };
}
