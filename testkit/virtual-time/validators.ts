/** A chain of simulated validators, with their services on real sockets. */

import { createServer } from "node:http2";
import type { Server, Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { create } from "@bufbuild/protobuf";
import type { ServiceImpl } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { hexToBytes } from "@noble/hashes/utils.js";
import { onTestFinished } from "vitest";
import { runArchiver, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { archiveCheckpoint } from "../../archive/checkpoint/testing/recorded-checkpoint.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { waitForAbort } from "../../operator/kube/clock.ts";
import { signChallenge } from "../../protocol/crypto/peer-key-challenge.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import { provePeerKey } from "../../protocol/ledger/state/membership/peer-proof.ts";
import {
  AdminService,
  type GetChainReportResponse,
  GetChainReportResponseSchema,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import type { RecordAction } from "../../validator/rpc/access/call-audit.ts";
import { chainReportMessage, statusMessage } from "../../validator/rpc/services/to-proto.ts";
import { scriptedHost, startTestServer } from "../../validator/rpc/testing/servers.ts";

export interface SimulatedChain {
  readonly swarm: Swarm;
  /** The genesis document. */
  readonly genesis: string;
  /** Resolves after this many epochs. */
  readonly pass: (epochs: number) => Promise<void>;
  readonly answer: (
    node: number,
    trustedEpoch: number,
    hashes?: readonly Uint8Array[],
  ) => Promise<GetChainReportResponse>;
}

/** Starts four validators that have passed `epochs` epochs. */
export async function startSimulatedChain(seed: number, epochs: number): Promise<SimulatedChain> {
  const swarm = createSwarm({ seed, parameters: { epochBlocks: 6, idleInterval: 50 } });
  await swarm.startAll();
  const pass = (count: number) => {
    const newest = () => swarm.driver(0).services.status();
    return swarm.until(() => newest().epoch === count && newest().finalizedHeight > count * 6 + 2, 60_000);
  };
  await pass(epochs);
  return {
    pass,
    swarm,
    genesis: JSON.stringify(swarm.chain.genesis),
    answer: async (node, trustedEpoch, hashes = []) =>
      create(
        GetChainReportResponseSchema,
        chainReportMessage(await swarm.driver(node).services.chainReport(trustedEpoch, hashes)),
      ),
  };
}

export type Behaviour = Partial<ServiceImpl<typeof AdminService>>;

/** Answers of an honest validator. */
export function honestBehaviour({ swarm, answer }: SimulatedChain, node: number): Behaviour {
  const signers = swarm.signersOf(node);
  const blsKey = signers.bls.publicKey;
  const peerKey = signers.peer.publicKey;
  return {
    getIdentity: ({ challenge }) => ({
      blsKey,
      peerKey,
      proofOfPossession: signers.bls.provePossession(peerKey),
      peerProof: hexToBytes(provePeerKey(signers.peer, { chainName: "test", seat: `seat-${node}` })),
      signature: signChallenge(signers.peer, blsKey, challenge),
    }),
    async *watchStatus(_, { signal }) {
      yield statusMessage(swarm.driver(node).services.status(), { p50: 0, p99: 0 });
      await waitForAbort(signal);
    },
    getChainReport: ({ trustedEpoch, transactions }) => answer(node, Number(trustedEpoch), transactions),
  };
}

export interface Served {
  readonly url: string;
  /** Cuts every connection. */
  readonly disconnect: () => void;
  readonly close: () => Promise<void>;
}

/** Serves a behaviour on a free port of the loopback address. */
export function serveBehaviour(behaviour: Behaviour): Promise<Served> {
  return listen(createServer(connectNodeAdapter({ routes: (router) => router.service(AdminService, behaviour) })));
}

export async function listen(server: Server): Promise<Served> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  const port = await listenLocally(server);
  function disconnect(): void {
    for (const socket of sockets) socket.destroy();
  }
  return {
    disconnect,
    url: `http://127.0.0.1:${port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        disconnect();
      }),
  };
}

/** Serves a simulated swarm's validators, and runs its virtual time while the test waits for sockets. */
export async function serveSwarm(swarm: Swarm, note: RecordAction = () => {}) {
  const servers = await Promise.all(
    swarm.nodes.map(({ store }, i) =>
      startTestServer({
        ...scriptedHost(swarm.driver(i).services),
        note,
        readTrail: (known, _signedUntil, by) => store?.trail?.read(known, by),
      }),
    ),
  );
  let isRunning = true;
  const running = (async () => {
    while (isRunning) {
      const until = swarm.nodes[0]!.clock.now().monotonic + 5;
      swarm.nodes[0]!.clock.after(5, () => {});
      await swarm.until(() => swarm.nodes[0]!.clock.now().monotonic >= until, 10_000);
      await delay(2);
    }
  })();
  onTestFinished(async () => {
    isRunning = false;
    await Promise.all([running, ...servers.map(({ rpc }) => rpc.close())]);
  });
  return servers.map(({ url }) => url);
}

/** Writes a checkpoint, audit trails and an archive of one swarm into the folder. `day`: its only day, `YYYY-MM-DD`. */
export async function storeSwarm(folder: string) {
  const swarm = await archiveCheckpoint(folder, temporaryFolder());
  const { genesis } = swarm.chain;
  const archiver = await runArchiver(settingsFor(genesis, await serveSwarm(swarm), folder));
  await archiver.sync();
  return {
    genesis: encodeGenesis(genesis),
    day: utcDayOf(swarm.nodes[0]!.clock.now().wall),
  };
}
