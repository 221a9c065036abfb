/** Serves the archive with the validators' own read handlers, and so with the same roles and limits. */

import { Code, ConnectError } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Vault } from "../../lib/keys/vault.ts";
import { readTls } from "../../lib/service/tls-files.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { isPending, isReceived } from "../../protocol/ledger/payments/receipt-codes.ts";
import { receiptsOf } from "../../protocol/ledger/proofs/block-range.ts";
import { proveReceipt } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { mapConcurrently, storeConcurrency } from "../checkpoint/object-store.ts";
import { rpcLimits } from "../config.ts";
import type { ReceivedQuery } from "../driver/service-interfaces.ts";
import { type Caller, isKnownCaller } from "../rpc/access/authorization.ts";
import { callerGone, invalid, retryLater } from "../rpc/errors.ts";
import { type RpcServer, startRpcServer } from "../rpc/http2-server.ts";
import { createWatchers } from "../rpc/limits/streams.ts";
import { createMiddleware } from "../rpc/middleware.ts";
import type { Log } from "../rpc/monitoring/logging.ts";
import type { Metrics } from "../rpc/monitoring/metrics.ts";
import { type ReadServices, routeReads } from "../rpc/services/settlement.ts";
import { ArchiveDamageError, createLoader } from "./blobs.ts";
import type { ArchiverConfig } from "./config.ts";
import type { DataKeys } from "./personal-data.ts";
import {
  archivedSettlements,
  findArchivedMessage,
  findArchivedPayment,
  findArchivedPending,
  proveArchived,
  proveArchivedBlock,
  readArchivedPrivate,
  readArchivedRange,
} from "./queries.ts";
import { sealArchivedBlock } from "./seals.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";

export interface ServedArchive {
  readonly chain: FollowedChain;
  readonly keys: DataKeys;
  /** Returns the newest trusted snapshot. Throws the reason while there is none. */
  readonly current: () => ArchiveSnapshot;
  /** Loads the newest head. */
  readonly refresh: () => Promise<void>;
  readonly onProblem: (message: string) => void;
}

/** Time for which a data key is reused, ms: one call may ask for 100 payloads. */
const keyReuseMs = 1_000;

function toCallError(error: unknown, { onProblem }: ServedArchive): unknown {
  if (error instanceof StoreError) return retryLater(Code.Unavailable, error.message, 1_000);
  if (!(error instanceof ArchiveDamageError)) return error;
  onProblem(error.message);
  return new ConnectError(error.message, Code.DataLoss);
}

function createReadServices(archive: ServedArchive): ReadServices {
  const { chain, current } = archive;
  async function read<Answer>(query: (snapshot: ArchiveSnapshot) => Promise<Answer>): Promise<Answer> {
    const snapshot = current();
    return query(snapshot)
      .catch(async (error: unknown) => {
        // A later commit may have deleted the object rightly.
        if (error instanceof ArchiveDamageError) await archive.refresh();
        if (current().head.sequence === snapshot.head.sequence) throw error;
        return query(current());
      })
      .catch((error: unknown) => Promise.reject(toCallError(error, archive)));
  }
  const loadKey = createLoader<{ readonly vault: Vault | undefined }>(256);
  const keysOf =
    ({ head }: ArchiveSnapshot) =>
    async (owner: string) => {
      const name = `${owner} ${head.sequence} ${Math.floor(performance.now() / keyReuseMs)}`;
      return (await loadKey(name, async () => ({ vault: await archive.keys.open(owner) }))).vault;
    };
  const find = (query: ReceivedQuery, receiver?: number) =>
    read((snapshot) => findArchivedPayment(snapshot, query, receiver));
  return {
    directory: () => current().directory,
    horizon: () => current().head,
    status: () => ({ settledHeight: current().head.height }),
    message: (...query) => read((snapshot) => findArchivedMessage(snapshot, ...query)),
    payment: async (sender, keys) => (await find({ ...keys, sender }))?.state ?? { kind: "unknown" },
    received: (receiver, query) =>
      find(query, receiver).then((found) => found && { sender: found.sender, state: found.state }),
    pending: async (_, payments) => payments.map(() => false),
    paidAt: (sender, payments, signal) =>
      lookUpAll(payments, signal, async (keys) => {
        const found = await find({ ...keys, sender });
        if (!found) return { height: 0 };
        return {
          height: isReceived(found.code) ? found.height : 0,
          pendingId: isPending(found.code) ? found.id : undefined,
        };
      }),
    findPending: (ids, signal) => lookUpAll(ids, signal, (id) => read((snapshot) => findArchivedPending(snapshot, id))),
    async proof(sender, uetr, from = 0) {
      const found = await find({ sender, uetr });
      const receipt = found && proveReceipt({ ...receiptsOf(found.block), position: found.position });
      return read((snapshot) => proveArchived(snapshot, receipt, from));
    },
    seals: { cover: (...query) => read((snapshot) => sealArchivedBlock(snapshot, chain, ...query)) },
    refreshBlockProof: ({ height }, from) => read((snapshot) => proveArchivedBlock(snapshot, height, from)),
    refreshProof: (...query) => read((snapshot) => proveArchived(snapshot, ...query)),
    async privatePayload(name, height) {
      if (height === undefined) throw invalid("height", "is required by the archive");
      return read((snapshot) => readArchivedPrivate(snapshot, keysOf(snapshot), name, height));
    },
    blockRange: (query) => read((snapshot) => readArchivedRange(snapshot, chain, query)),
    async *settlements(from, _, institution) {
      try {
        yield* archivedSettlements(current(), from, institution);
      } catch (error) {
        throw toCallError(error, archive);
      }
    },
  };
}

async function lookUpAll<Key, Result>(
  keys: readonly Key[],
  signal: AbortSignal | undefined,
  find: (key: Key) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  while (results.length < keys.length) {
    if (signal?.aborted) throw callerGone();
    results.push(...(await mapConcurrently(keys.slice(results.length, results.length + storeConcurrency), find)));
  }
  return results;
}

/** Validators export the archive's metrics, so that they are there when the archiver is not. */
const noMetrics: Metrics = {
  count() {},
  set() {},
  record() {},
  clear() {},
  beforeScrape() {},
  scrape: async () => ({ contentType: "", text: "" }),
};

export function startArchiveServer(config: ArchiverConfig, archive: ServedArchive, log: Log): Promise<RpcServer> {
  const { operators = [], gateways = [], readers = [] } = config.tls ?? {};
  const limits = rpcLimits.parse({});
  const services = createReadServices(archive);
  const isKnown = (caller: Caller) =>
    isKnownCaller(caller, [...operators, ...gateways, ...readers], services.directory);
  const calls = createMiddleware({
    metrics: noMetrics,
    log,
    knows: isKnown,
    note() {},
    chainId: archive.chain.chainId,
  });
  return startRpcServer({
    ...config.listen,
    tls: config.tls && readTls(config.tls),
    limits,
    metrics: noMetrics,
    log,
    knows(caller) {
      try {
        return isKnown(caller);
      } catch {
        // There is no directory yet. The call itself is answered with the reason.
        return false;
      }
    },
    maxRequestBytes: (method) => (method === "RefreshProof" || method.startsWith("Find") ? 1 << 20 : 4 << 10),
    shed() {},
    routes(router) {
      routeReads(router, {
        services: () => services,
        calls,
        watchers: createWatchers(limits.watchers),
        operators,
        gateways,
        readers,
      });
      // Only what a client needs to name a sender. The current directory is the validators'.
      router.rpc(
        SettlementService.method.getDirectory,
        calls.unary(() => ({
          chainId: hexToBytes(archive.chain.chainId),
          institutions: archive.current().directory.institutions.map(({ bic }, index) => ({ index, bic })),
        })),
      );
    },
  });
}
