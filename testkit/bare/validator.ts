/** A validator process without an operator, for a volume that none would create: an aged one, or a forger's. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { connectValidator } from "../../client/connect.ts";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { mlDsaSigner } from "../../lib/keys/ml-dsa.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import type { GetStatusResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { possessionOf } from "../../protocol/seals/seal.ts";
import { exitCodes } from "../../validator/config.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { openIdentity } from "../../validator/storage/identity-key-store.ts";
import { checkVolumeFormat } from "../../validator/storage/volume-format.ts";

export type Validator = ReturnType<typeof createValidator>;

export interface ProcessOptions {
  readonly directory: string;
  /** The first of three ports for each process. */
  readonly portBase: number;
  /** The validator's bundle. */
  readonly program: string;
  readonly signal: AbortSignal;
  /** Returns the port to dial between these two processes, such as a proxy's. Default: the port that listens. */
  readonly route?: (ends: readonly [from: string, to: string], port: number) => number;
}

const host = "127.0.0.1";
const pollMs = 100;
const maxWaitMs = 20 * 60_000;

/** Creates the keys that the volume lacks, and returns its member. */
export async function createIdentity(dataDir: string, id: string) {
  mkdirSync(dataDir, { recursive: true });
  const disk = createNodeDisk(dataDir);
  await checkVolumeFormat(disk, dataDir);
  const opened = await openIdentity(disk, dataDir);
  if (opened.kind !== "ok") throw new Error(opened.fault.message);
  const bls = blsSigner(opened.identity.blsSecret);
  const peer = ed25519Signer(opened.identity.peerSecret);
  const seal = mlDsaSigner(opened.identity.sealSecret);
  const proofOfPossession = toHex(possessionOf({ bls, peer, seal }));
  return { id, region: id, power: 1, blsKey: toHex(bls.publicKey), peerKey: toHex(peer.publicKey), proofOfPossession };
}

/** `names`: all processes. One named `SEAT-next` may take over that seat. */
export function createValidator(
  { directory, portBase, program, signal, route = (_, port) => port }: ProcessOptions,
  seat: string,
  paymentsPerDay: number | undefined,
  names: readonly string[],
) {
  const dataDir = join(directory, seat);
  const portOf = (name: string) => portBase + 3 * names.indexOf(name);
  const addressOf = (port: number) => `/ip4/${host}/tcp/${port}`;
  const config = {
    ...{ seat, region: seat, dataDir, paymentsPerDay, genesis: join(directory, "genesis.json") },
    p2p: { listen: [addressOf(portOf(seat))] },
    peers: names
      .filter((name) => name !== seat)
      .map((name) => ({
        seat: name,
        addresses: names
          .filter((each) => [name, `${name}-next`].includes(each))
          .map((each) => addressOf(route([seat, each], portOf(each)))),
      })),
    rpc: { host, port: portOf(seat) + 1 },
    metrics: { host, port: portOf(seat) + 2 },
  };
  writeFileSync(`${dataDir}.json`, JSON.stringify(config));
  const url = `http://${host}:${config.rpc.port}`;
  const { admin, settlement, close } = connectValidator(url);
  let child: ChildProcess | undefined;
  const isRunning = () => child?.exitCode === null && child.signalCode === null;

  function start(): void {
    const log = openSync(`${dataDir}.log`, "a");
    child = spawn(process.execPath, [program, "--config", `${dataDir}.json`], { stdio: ["ignore", log, log] });
    closeSync(log);
  }

  /** Returns the first status that meets the condition. Restarts the process if it asks for that. */
  async function until(holds: (status: GetStatusResponse) => boolean): Promise<GetStatusResponse> {
    for (const end = performance.now() + maxWaitMs; performance.now() < end;) {
      if (child?.exitCode === exitCodes.moved.code) start();
      if (!isRunning()) break;
      const status = await admin.getStatus({}, { timeoutMs: 5_000 }).catch(() => undefined);
      if (status && holds(status)) return status;
      await setTimeout(pollMs, undefined, { signal });
    }
    throw new Error(`${seat} ended or made no progress:\n${readFileSync(`${dataDir}.log`, "utf8").slice(-3_000)}`);
  }

  async function kill(): Promise<void> {
    close();
    if (child && isRunning() && child.kill("SIGKILL")) await once(child, "exit");
  }
  return { url, dataDir, admin, settlement, start, until, kill, pid: () => child?.pid ?? 0 };
}
