/** A chain of simulated validators, with their services on real sockets, for tests of the report collector. */
import { createServer, type Http2Server, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { create } from "@bufbuild/protobuf";
import type { ServiceImpl } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { signChallenge } from "../../protocol/crypto/peer-key-challenge.ts";
import {
  AdminService,
  type GetChainReportResponse,
  GetChainReportResponseSchema,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { chainReportMessage, statusMessage } from "../../validator/rpc/to-proto.ts";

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
      signature: signChallenge(signers.peer, blsKey, challenge),
    }),
    async *watchStatus(_, { signal }) {
      yield statusMessage(swarm.driver(node).services.status(), { p50: 0, p99: 0 });
      await waitForAbort(signal);
    },
    getChainReport: ({ trustedEpoch, transactions }) => answer(node, Number(trustedEpoch), transactions),
  };
}

export const waitForAbort = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve())));

export interface Served {
  readonly url: string;
  readonly close: () => Promise<void>;
}

/** Serves a behaviour on a free port of the loopback address. */
export function serveBehaviour(behaviour: Behaviour): Promise<Served> {
  return listen(createServer(connectNodeAdapter({ routes: (router) => router.service(AdminService, behaviour) })));
}

export async function listen(server: Http2Server): Promise<Served> {
  const sessions = new Set<ServerHttp2Session>();
  server.on("session", (session) => {
    sessions.add(session);
    session.once("close", () => sessions.delete(session));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const session of sessions) session.destroy();
      }),
  };
}
