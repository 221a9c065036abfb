/** A gateway with its HTTP server in front of a small swarm, new for each test. */

import assert from "node:assert/strict";
import { writeFile as writeToDisk } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pino } from "pino";
import { afterEach, beforeEach } from "vitest";
import { parseConfig } from "../../lib/service/config.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import type { Spans } from "../../lib/tracing/exporter.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import type { BankRole } from "../../protocol/ledger/state/institutions/access.ts";
import { decodePolicy } from "../../protocol/ledger/state/institutions/policy.ts";
import type { FeedEntry } from "../../testkit/bank/connection.ts";
import { type SteppedOptions, SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { type Gateway, openGateway } from "../gateway.ts";
import { gatewayProbes } from "../http/probes.ts";
import { gatewayProgram } from "../runtime/config.ts";
import { createGatewayServers } from "../servers.ts";
import { BANKS, bankSeed, delegateSeed } from "./directory-fixture.ts";
import { fetchChecked } from "./openapi-client.ts";

export const asSender = { "x-institution": "QSWADEFFXXX" };
/** Headers with which one of a bank's principals calls, without a certificate. */
export const asPrincipal = (name: string, bic = "QSWADEFFXXX") => ({ "x-institution": bic, "x-principal": name });
/** Returns a principal for `access` of the harness's options. Its subject is `CN=NAME,O=BIC`. */
export const principal = (name: string, roles: BankRole[], bic = "QSWADEFFXXX") => ({
  name,
  roles,
  subjects: [`CN=${name},O=${bic}`],
});
export const WEBHOOK_SECRET = `whsec_${btoa("the secret of a test's webhook")}`;

interface ReadEntry extends FeedEntry {
  readonly name: string;
}

interface ReadStatus {
  readonly status: string;
  readonly payments: readonly { readonly status: string; readonly reason?: { readonly code: string } }[];
}

export interface Harness {
  readonly swarm: SteppedSwarm;
  readonly gateway: Gateway;
  readonly folder: string;
  readonly base: string;
  readonly served: Awaited<ReturnType<typeof serveGateway>>;
  start(more?: Record<string, unknown>, webhook?: string, now?: () => number): Promise<void>;
  stop(): Promise<void>;
  restart: Harness["start"];
  /** Starts the gateway again for these institutions alone, whose payments have to stay in the residency zone. */
  serve(bics: readonly string[], more?: { readonly zone?: string; readonly dataDir?: string }): Promise<void>;
  /** Starts the gateway again with these settings for Stockholm. */
  restartPayee(settings: object): Promise<void>;
  /** Posts a document. Its message gets a block of its own, unless `swarm.settlesAtOnce` says otherwise. */
  post(body: string, headers?: Record<string, string>, query?: string): Promise<Response>;
  /** Posts with `respond-async`: a valid order then waits at the validator until the test makes a block. */
  submit(body: string, headers?: Record<string, string>): Promise<Response>;
  withdraw(body: string, headers?: Record<string, string>): Promise<Response>;
  get(path: string, bic?: string, headers?: Record<string, string>): Promise<Response>;
  /** Returns what the metrics port serves as `/metrics`. */
  metrics(): Promise<string>;
  /** Returns the faults that its `/readyz` lists. */
  warnings(): string;
  feedOf(bic: string, query?: string, feed?: "feed" | "reports" | "requests"): Promise<readonly ReadEntry[]>;
  /** The bank's feed of reports without the notifications of funding, which `settleUnfunded` causes too. */
  reportsOf(bic: string): Promise<readonly ReadEntry[]>;
  statusOf(messageId?: string, bic?: string): Promise<ReadStatus>;
  settledHeight(): number;
  /** Settles the pending submissions in one block, and waits until the gateway has processed it. */
  settle(time?: number): Promise<void>;
  /** The same in two blocks, of which the first leaves the sender without funds. */
  settleUnfunded(time?: number): Promise<void>;
  /** Waits until the gateway has processed the newest block. */
  caughtUp(): Promise<void>;
  /** Waits until the gateway has the newest block and the banks' newest homes and policies of every chain that it follows. */
  allCaughtUp(): Promise<void>;
  /** Like `settle`, on the hub or a shard. */
  settleOn(name: string): Promise<void>;
  /** Has governance change a bank's access or controls, and waits until the gateway knows of it on every chain. */
  changePolicy(action: ActionDocument): Promise<void>;
  /** Takes a backup of a shard. Its result restores that, and waits until the running gateway has followed. */
  backUp(name: string): Promise<() => Promise<void>>;
  /** Replaces the chain by a new one, and starts the gateway again with these settings. */
  startOver(options: SteppedOptions, more?: Record<string, unknown>): Promise<void>;
}

/** Summarises an XML response: for each payment the reason of its rejection, or else its status. */
export async function statusesIn(response: Response): Promise<string> {
  const found = (await response.text()).matchAll(/(?:<TxSts>(?!RJCT)|<Rsn><Cd>|<RjctgPtyRsn>)(\w+)/g);
  return Array.from(found, ([, code]) => code).join(" ");
}

/** Waits until a condition holds; the test's own timeout bounds it. */
export async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await delay(2);
}

/** Resolves once the gateway is ready, or with false when it has to start again, as its process then does. */
async function awaitReady(gateway: Gateway): Promise<boolean> {
  let isOutdated = false;
  void gateway.outdated.then(() => {
    isOutdated = true;
  });
  await until(() => isOutdated || gateway.chains.followed().every((chain) => !chain.notReady() && !chain.lagging()));
  return !isOutdated;
}

/** Returns the gateway's `shards`. */
export const shardsOf = ({ shards }: SteppedSwarm) =>
  Array.from(shards, ([name, { validators }]) => ({ name, validators, archives: [], sites: {}, unlistedPower: 0 }));

/** Waits until the gateway has the newest block, homes and policies of every chain that it follows. */
export async function catchUp(gateway: Gateway, hub: SteppedSwarm): Promise<void> {
  const describe = (banks: Iterable<{ readonly moves?: number | undefined; readonly policy: unknown }> = []) =>
    JSON.stringify(Array.from(banks, ({ moves = 0, policy }) => [moves, policy]));
  for (const { name, recent, directory, refreshDirectory } of gateway.chains.followed()) {
    const swarm = hub.chain(name);
    const newest = describe(swarm.institutions().map((bank) => ({ ...bank, policy: decodePolicy(bank.policy ?? "") })));
    await until(() => {
      const isCurrent = describe(directory()?.institutions.values()) === newest;
      if (!isCurrent) refreshDirectory();
      return isCurrent && recent.height === swarm.height;
    });
  }
}

async function backUpShard(it: Harness, name: string) {
  const followed = () => it.gateway.chains.followed().find((chain) => chain.name === name);
  const backup = await it.swarm.chain(name).validator.backup();
  return async () => {
    await it.swarm.chain(name).restore(backup);
    followed()?.refreshDirectory();
    await until(() => {
      it.gateway.useValidators({ validators: it.swarm.validators, shards: shardsOf(it.swarm) });
      return followed()?.directory()?.restored !== undefined;
    });
  };
}

/** Opens a gateway and serves it on a free port; throws if it cannot start. `renewMs`: see `createGatewayServers`. */
export async function serveGateway(settings: object, now?: () => number, renewMs?: number, spans?: Spans) {
  const logged: Readonly<Record<string, unknown>>[] = [];
  const log = pino({ level: "silent" }, { write: (line) => void logged.push(JSON.parse(line)) });
  const config = parseConfig(gatewayProgram, settings);
  const gateway = await openGateway(config, log, now, spans);
  const { server, grpc, quotas, drain } = await createGatewayServers(gateway, log, renewMs);
  const port = await listenLocally(server);
  const grpcPort = grpc && (await listenLocally(grpc.server));
  async function close(): Promise<void> {
    grpc?.server.close();
    grpc?.closeAllConnections();
    server.close();
    server.closeAllConnections();
    await gateway.close();
  }
  return { gateway, server, port, grpcPort, quotas, drain, close, log, logged };
}

/** Writes each bank's key under its BIC, and `delegate`. Returns the gateway's `institutions`. */
export async function writeKeyFiles(folder: string) {
  const institutions = BANKS.map((bic) => ({ bic, keyFile: join(folder, bic) }));
  for (const { bic, keyFile } of institutions) await writeToDisk(keyFile, bankSeed(bic).toString("hex"));
  await writeToDisk(join(folder, "delegate"), delegateSeed.toString("hex"));
  return institutions;
}

interface HarnessOptions extends SteppedOptions {
  readonly startsGateway?: false;
  /** By default the chain permits the screening, zones, webhooks and header signers of each gateway that starts. */
  readonly permitsSettings?: false;
  readonly spans?: () => Spans | undefined;
}

/** Registers the setup before each test of the calling file; Stockholm has the webhook. */
export function harness(options: HarnessOptions = {}): Harness {
  let folder: string;
  let swarm: SteppedSwarm;
  let served: Awaited<ReturnType<typeof serveGateway>>;

  const it: Harness = {
    get swarm() {
      return swarm;
    },
    get gateway() {
      return served.gateway;
    },
    get folder() {
      return folder;
    },
    get served() {
      return served;
    },
    get base() {
      return `http://127.0.0.1:${served.port}`;
    },
    async start(more = {}, webhook, now) {
      const settings = {
        listen: { port: 0, grpcPort: 0 },
        validators: swarm.validators,
        shards: shardsOf(swarm),
        institutions: BANKS.map((bic) => ({
          bic,
          keyFile: join(folder, bic),
          ...(webhook !== undefined && bic === "QSWDSESSXXX"
            ? { webhook: { url: webhook, secretFile: join(folder, "secret") } }
            : {}),
        })),
        dataDir: join(folder, "data"),
        allowInsecureInstitutionHeader: true,
        submitTimeoutMs: 2000,
        ...more,
      };
      if (options.permitsSettings !== false) swarm.permit(settings.institutions);
      served = await serveGateway(settings, now, undefined, options.spans?.());
      if (!(await awaitReady(it.gateway))) await it.restart(more, webhook, now);
    },
    stop: async () => served?.close(),
    restart: (...args) => it.stop().then(() => it.start(...args)),
    serve: (bics, { zone, ...more } = {}) =>
      it.restart({
        institutions: bics.map((bic) => ({ bic, keyFile: join(folder, bic), zone })),
        zones: zone ? [zone] : [],
        ...more,
      }),
    async changePolicy(action) {
      await swarm.govern(action);
      await swarm.relayAll();
      await it.allCaughtUp();
    },
    backUp: (name) => backUpShard(it, name),
    restartPayee: (settings) =>
      it.restart({
        institutions: BANKS.map((bic) => ({ bic, keyFile: join(folder, bic), ...(bic === "QSWDSESSXXX" && settings) })),
      }),
    post: (body, headers = asSender, query = "") =>
      fetchChecked(`${it.base}/iso20022${query}`, {
        method: "POST",
        body,
        headers: { "content-type": "application/xml", accept: "application/xml", ...headers },
      }),
    async submit(body, headers = asSender) {
      const release = swarm.holdOrders();
      return it.post(body, { ...headers, prefer: "respond-async" }).finally(release);
    },
    withdraw: (body, headers) => it.post(body, headers, "/withdrawals"),
    get: (path, bic = "QSWADEFFXXX", headers = {}) =>
      fetchChecked(`${it.base}${path}`, { headers: { "x-institution": bic, ...headers } }),
    metrics: async () => (await it.gateway.metrics.scrape()).text,
    warnings: () => gatewayProbes(it.gateway).warnings!().join("\n"),
    async feedOf(bic, query = "", feed = "feed") {
      const page = await (await it.get(`/institutions/${bic}/${feed}${query}`, bic)).json();
      return page.entries ?? assert.fail(page.detail);
    },
    reportsOf: async (bic) => (await it.feedOf(bic, "", "reports")).filter(({ kind }) => kind !== "notification"),
    statusOf: async (messageId = "FILE-1", bic?) =>
      JSON.parse(await (await it.get(`/messages/${messageId}`, bic)).text()),
    settledHeight: () => it.gateway.recent.height,
    caughtUp: () => until(() => it.settledHeight() === swarm.height),
    allCaughtUp: () => catchUp(it.gateway, swarm),
    settleOn: (name) => swarm.chain(name).settle().then(it.allCaughtUp),
    settle: (time) => swarm.settle(time).then(it.caughtUp),
    settleUnfunded: (time) => swarm.settleUnfunded(time).then(it.caughtUp),
    async startOver(changes, more) {
      await it.stop();
      await swarm.close();
      swarm = await SteppedSwarm.start({ ...options, ...changes });
      await it.start(more);
    },
  };

  beforeEach(async () => {
    folder = temporaryFolder();
    swarm = await SteppedSwarm.start(options);
    await writeKeyFiles(folder);
    await writeToDisk(join(folder, "secret"), WEBHOOK_SECRET);
    if (options.startsGateway !== false) await it.start();
  });
  afterEach(async () => {
    await it.stop();
    await swarm.close();
  });
  return it;
}
