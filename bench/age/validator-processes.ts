/** Runs four validators and a learner as processes of the shipped program, from an aged volume. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  cpSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { mlDsaSigner } from "../../lib/keys/ml-dsa.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import {
  AdminService,
  type GetStatusResponse,
  SettlementService,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { possessionOf } from "../../protocol/seals/seal.ts";
import { exitCodes } from "../../validator/config.ts";
import { baseHeight } from "../../validator/driver/execution/open-ledger.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { openIdentity } from "../../validator/storage/identity-key-store.ts";
import { checkVolumeFormat } from "../../validator/storage/volume-format.ts";
import type { SwarmTarget } from "../load/generator-ipc-messages.ts";
import { type AgeContext, type Ballast, writeAgedVolume } from "./aged-volume.ts";

export type Validator = ReturnType<typeof createValidator>;
export type AgedChain = Awaited<ReturnType<typeof prepareChain>>;

export interface ChainOptions extends AgeContext {
  readonly directory: string;
  /** The first of 15 ports. */
  readonly portBase: number;
  /** The validator's bundle. */
  readonly program: string;
}

const host = "127.0.0.1";
const seats = ["eu-west", "us-east", "ap-south", "eu-north", "learner"];
const pollMs = 100;
const maxWaitMs = 20 * 60_000;

/** Creates the keys that the volume lacks, and returns its member. */
export async function createIdentity(dataDir: string, id: string, hasSeals = true) {
  mkdirSync(dataDir, { recursive: true });
  const disk = createNodeDisk(dataDir);
  await checkVolumeFormat(disk, dataDir);
  const opened = await openIdentity(disk, dataDir);
  if (opened.kind !== "ok") throw new Error(opened.fault.message);
  const bls = blsSigner(opened.identity.blsSecret);
  const peer = ed25519Signer(opened.identity.peerSecret);
  const seal = hasSeals ? mlDsaSigner(opened.identity.sealSecret) : undefined;
  const proofOfPossession = toHex(possessionOf({ bls, peer, seal }));
  return { id, region: id, power: 1, blsKey: toHex(bls.publicKey), peerKey: toHex(peer.publicKey), proofOfPossession };
}

/** `names`: all processes. One named `SEAT-next` may take over that seat. */
export function createValidator(
  { directory, portBase, program, signal }: Pick<ChainOptions, "directory" | "portBase" | "program" | "signal">,
  seat: string,
  paymentsPerDay: number | undefined,
  names = seats,
) {
  const dataDir = join(directory, seat);
  const portOf = (name: string) => portBase + 3 * names.indexOf(name);
  const addresses = (name: string) => [`/ip4/${host}/tcp/${portOf(name)}`];
  const config = {
    ...{ seat, region: seat, dataDir, paymentsPerDay, genesis: join(directory, "genesis.json") },
    p2p: { listen: addresses(seat) },
    peers: names
      .filter((name) => name !== seat)
      .map((name) => ({
        seat: name,
        addresses: names.filter((each) => [name, `${name}-next`].includes(each)).flatMap(addresses),
      })),
    rpc: { host, port: portOf(seat) + 1 },
    metrics: { host, port: portOf(seat) + 2 },
  };
  writeFileSync(`${dataDir}.json`, JSON.stringify(config));
  const url = `http://${host}:${config.rpc.port}`;
  const sessionManager = new Http2SessionManager(url);
  const transport = createConnectTransport({ baseUrl: url, httpVersion: "2", sessionManager });
  const [admin, settlement] = [createClient(AdminService, transport), createClient(SettlementService, transport)];
  let child: ChildProcess | undefined;
  const isRunning = () => child?.exitCode === null && child.signalCode === null;

  function start(): void {
    const log = openSync(`${dataDir}.log`, "a");
    child = spawn(process.execPath, [program, "--config", `${dataDir}.json`], { stdio: ["ignore", log, log] });
    closeSync(log);
  }

  /** Returns the first status that meets the condition. Restarts the process if it asks for that. */
  async function until(holds: (status: GetStatusResponse) => boolean): Promise<GetStatusResponse> {
    for (const end = performance.now() + maxWaitMs; performance.now() < end; ) {
      if (child?.exitCode === exitCodes.moved.code) start();
      if (!isRunning()) break;
      const status = await admin.getStatus({}, { timeoutMs: 5_000 }).catch(() => undefined);
      if (status && holds(status)) return status;
      await setTimeout(pollMs, undefined, { signal });
    }
    throw new Error(`${seat} ended or made no progress:\n${readFileSync(`${dataDir}.log`, "utf8").slice(-3_000)}`);
  }

  async function kill(): Promise<void> {
    sessionManager.abort();
    if (child && isRunning() && child.kill("SIGKILL")) await once(child, "exit");
  }
  return { url, dataDir, admin, settlement, start, until, kill, pid: () => child?.pid ?? 0 };
}

/** Writes the volumes and starts nothing. The members share their files of old keys as hard links. */
export async function prepareChain(options: ChainOptions, ballast: Ballast) {
  const { directory } = options;
  const identities = await Promise.all(seats.map((seat) => createIdentity(join(directory, seat), seat)));
  const learners = identities.splice(-1).map(({ id, peerKey }) => ({ id, peerKey }));
  const template = join(directory, "template");
  const { chain, senders } = await writeAgedVolume(template, { members: identities, learners }, ballast, options);
  writeFileSync(join(directory, "genesis.json"), JSON.stringify(chain.genesis));
  const all = seats.map((seat) => createValidator(options, seat, ballast.paymentsPerDay));
  const members = all.slice(0, -1);
  for (const { dataDir } of members) {
    cpSync(template, dataDir, { recursive: true, filter: (path) => !path.endsWith(".keys") });
    for (const name of readdirSync(join(template, "keys")).filter((each) => each.endsWith(".keys")))
      linkSync(join(template, "keys", name), join(dataDir, "keys", name));
  }
  const target = (): SwarmTarget => ({
    system: "validator-swarm",
    urls: members.map(({ url }) => url),
    chainId: chain.chainId,
    expiry: Date.now() + chain.genesis.expiryWindow / 2,
    firstHeight: baseHeight(chain) + 1,
    settledBy: 2,
    ...senders,
  });
  /** Ends the processes and removes their volumes. */
  async function close(): Promise<void> {
    await Promise.all(all.map(({ kill }) => kill()));
    for (const { dataDir } of all) rmSync(dataDir, { recursive: true, force: true });
  }
  return { members, learner: all.at(-1)!, template, target, close };
}
