/** Serves the archive with the validators' own read handlers, and so with the same roles and limits. */

import { Code, ConnectError } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Vault } from "../../lib/keys/vault.ts";
import { Filer, maxBatchBytes } from "../../lib/security-log/filer.ts";
import { readTls } from "../../lib/service/tls-files.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { receiptsOf } from "../../protocol/ledger/proofs/block-range.ts";
import { proveReceipt } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { isPending, isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { SecurityLogService } from "../../protocol/proto/validator/v1/security_log_pb.js";
import { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { rpcLimits } from "../../validator/config.ts";
import type { ReceivedQuery } from "../../validator/driver/service-interfaces.ts";
import {
  archiverZoneOf,
  type Caller,
  callerKey,
  groupOf,
  isKnownCaller,
  mayOperate,
} from "../../validator/rpc/access/authorization.ts";
import { callerGone, forbidden, invalid, retryLater } from "../../validator/rpc/errors.ts";
import { type RpcServer, startRpcServer } from "../../validator/rpc/http2-server.ts";
import { createWatchers } from "../../validator/rpc/limits/streams.ts";
import { createMiddleware } from "../../validator/rpc/middleware.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import type { Metrics } from "../../validator/rpc/monitoring/metrics.ts";
import { maxPrivateRequestBytes, type ReadServices, routeReads } from "../../validator/rpc/services/settlement.ts";
import { mapConcurrently, type ObjectStore, storeConcurrency } from "../stores/object-store.ts";
import { ArchiveDamageError, createLoader, isStoreFault } from "./blobs.ts";
import type { ArchiverConfig } from "./config.ts";
import { type Destination, textOf } from "./destination.ts";
import { readSettlements } from "./lists/reader.ts";
import { routeLists } from "./lists/routes.ts";
import { readRecalls, recallsOf } from "./open-recalls.ts";
import {
  archivedSettlements,
  findArchivedFollowUp,
  findArchivedMessage,
  findArchivedPayment,
  findArchivedPending,
  proveArchived,
  proveArchivedBlock,
  readArchivedPrivate,
  readArchivedRange,
} from "./queries.ts";
import { sealArchivedBlock } from "./seals.ts";
import { fileSecurityLines } from "./security-log.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";

export interface ServedArchive {
  readonly chain: FollowedChain;
  /** Returns the destination to read from now. */
  readonly serving: () => Destination;
  readonly securityLogs: ObjectStore;
  /** Is told of each caller that is given personal data. */
  readonly onRead: (caller: Caller) => void;
}

/** Time for which a data key is reused, ms: one call may ask for 1,000 payloads. */
const keyReuseMs = 1_000;

function toCallError(error: unknown, destination: Destination): unknown {
  if (!isStoreFault(error)) return error;
  destination.avoid();
  if (error instanceof StoreError) return retryLater(Code.Unavailable, error.message, 1_000);
  destination.onProblem(error.message);
  return new ConnectError(error.message, Code.DataLoss);
}

type Query<Answer> = (snapshot: ArchiveSnapshot, destination: Destination) => Promise<Answer>;

function readFrom<Answer>(destination: Destination, query: Query<Answer>): Promise<Answer> {
  const snapshot = destination.current();
  return query(snapshot, destination)
    .catch(async (error: unknown) => {
      // A later commit may have deleted the object rightly.
      if (error instanceof ArchiveDamageError) await destination.refresh();
      if (destination.current() === snapshot) throw error;
      return query(destination.current(), destination);
    })
    .catch((error: unknown) => Promise.reject(toCallError(error, destination)));
}

/** Returns a function that gives a destination's data keys, which it reuses briefly. */
function createKeyCache() {
  const loadKey = createLoader<{ readonly vault: Vault | undefined }>(256);
  return ({ head }: ArchiveSnapshot, { stores, isErased }: Destination) =>
    async (owner: string) => {
      if (isErased(owner)) return undefined;
      const name = `${stores.heads.publicKey()} ${owner} ${head.sequence} ${Math.floor(performance.now() / keyReuseMs)}`;
      return (await loadKey(name, async () => ({ vault: await stores.keys(head).open(owner) }))).vault;
    };
}

/** Returns a function that runs a query at the serving destination, and at the other one if that fails. */
function createRead({ serving }: ServedArchive) {
  return async <Answer>(query: Query<Answer>): Promise<Answer> => {
    const first = serving();
    return readFrom(first, query).catch((error: unknown) => {
      const next = serving();
      // The call has relied on the first one's height.
      if (next === first || next.height < first.height) throw error;
      return readFrom(next, query);
    });
  };
}

/** Reads page by page, each from the newest snapshot: a slow reader outlasts the objects that a merge replaces. */
async function* listedSettlements(archive: ServedArchive, institution: number, fromHeight: number) {
  const read = createRead(archive);
  const { height: end } = archive.serving().current().head;
  for (let from = fromHeight === 0 ? end : fromHeight; from <= end;) {
    const { blocks, last } = await read((snapshot) => readSettlements(snapshot, institution, from));
    yield* blocks;
    if (last < from) return;
    from = last + 1;
  }
}

function createReadServices(archive: ServedArchive, keysOf: ReturnType<typeof createKeyCache>): ReadServices {
  const { chain, serving } = archive;
  const current = () => serving().current();
  const read = createRead(archive);
  const find = (query: ReceivedQuery, receiver?: number) =>
    read((snapshot) => findArchivedPayment(snapshot, query, receiver));
  return {
    directory: () => current().directory,
    horizon: () => current().head,
    status: () => ({ settledHeight: current().head.height }),
    message: (...query) => read((snapshot) => findArchivedMessage(snapshot, ...query)),
    messages: (institution, ids, signal) =>
      read((snapshot) => lookUpAll(ids, signal, (id) => findArchivedMessage(snapshot, institution, id))),
    payment: async (sender, ids) => (await find({ ...ids, sender }))?.state ?? { kind: "unknown" },
    followUp: (sender, reference) => read((snapshot) => findArchivedFollowUp(snapshot, sender, reference)),
    recalls: (institution) =>
      read(async ({ blobs, head, directory }) => {
        const { recalls, isIncomplete } = recallsOf(await readRecalls(blobs, head), institution, directory.owners);
        const listed = recalls.map((one) => ({
          ...one,
          original: hexToBytes(one.original),
          height: BigInt(one.height),
        }));
        return { recalls: listed, height: BigInt(head.indexed), isIncomplete };
      }),
    received: (receiver, query) =>
      find(query, receiver).then((found) => found && { sender: found.sender, state: found.state }),
    pending: async (_, payments) => payments.map(() => false),
    paidAt: (sender, payments, signal) =>
      lookUpAll(payments, signal, async (ids) => {
        const found = await find({ ...ids, sender });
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
      return read(async (snapshot, destination) => {
        // A call for many payloads may have begun at the other destination.
        if (height > snapshot.head.height) throw retryLater(Code.Unavailable, `block ${height} is not here yet`, 1_000);
        return readArchivedPrivate(snapshot, keysOf(snapshot, destination), name, height);
      });
    },
    blockRange: (query) => read((snapshot) => readArchivedRange(snapshot, chain, query)),
    async *settlements(from, _, institution) {
      if (institution !== undefined) return yield* listedSettlements(archive, institution, from);
      const destination = serving();
      try {
        yield* archivedSettlements(destination.current(), from);
      } catch (error) {
        throw toCallError(error, destination);
      }
    },
  };
}

async function lookUpAll<Id, Result>(
  ids: readonly Id[],
  signal: AbortSignal | undefined,
  find: (id: Id) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  while (results.length < ids.length) {
    if (signal?.aborted) throw callerGone();
    results.push(...(await mapConcurrently(ids.slice(results.length, results.length + storeConcurrency), find)));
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

/** Time for which a stopping archiver tries to file the rest of its own security log, ms. */
const lastFilingMs = 3_000;

const maxBytesByMethod: Readonly<Record<string, number>> = {
  GetPrivate: maxPrivateRequestBytes,
  ReadExcerpts: maxPrivateRequestBytes,
  RefreshProof: 1 << 20,
  FileSecurityLog: maxBatchBytes,
  FindMessages: 1 << 20,
  FindPayments: 1 << 20,
  FindPending: 1 << 20,
};

export async function startArchiveServer(config: ArchiverConfig, archive: ServedArchive, log: Log): Promise<RpcServer> {
  const { operators = [], gateways = [], readers = [], archivers = [] } = config.tls ?? {};
  const limits = rpcLimits.parse({});
  const keysOf = createKeyCache();
  const services = createReadServices(archive, keysOf);
  const named = [...operators, ...gateways, ...readers];
  const isArchiver = (caller: Caller) => archiverZoneOf(caller, archivers) !== undefined;
  const isKnown = (caller: Caller) => isArchiver(caller) || isKnownCaller(caller, named, services.directory);
  const calls = createMiddleware({
    metrics: noMetrics,
    log,
    knows: isKnown,
    note() {},
    chainId: archive.chain.chainId,
  });
  const filer = new Filer({
    store: (lines) => fileSecurityLines(archive.securityLogs, "archiver", lines),
    fields: { name: "archiver", zone: config.zone || undefined },
    onFailure: (error) => log("archive-failed", { error: `the security log: ${textOf(error)}` }),
  });
  const server = await startRpcServer({
    keepSecurityLine: (line, party) => filer.add(line, party),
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
    banks() {
      try {
        return services.directory();
      } catch {
        // There is no directory yet, and so no bank.
        return undefined;
      }
    },
    hasRole: (caller) => mayOperate(caller, named) || groupOf(caller) !== undefined || isArchiver(caller),
    gateways,
    maxRequestBytes: (method) => maxBytesByMethod[method] ?? 4 << 10,
    shed() {},
    routes(router) {
      routeReads(router, {
        services: () => services,
        calls,
        watchers: createWatchers(limits.watchers),
        operators,
        gateways,
        readers,
        archivers,
        auditAccess: archive.onRead,
      });
      routeLists(router, {
        calls,
        gateways,
        directory: services.directory,
        onRead: archive.onRead,
        read: (query) =>
          createRead(archive)((snapshot, destination) =>
            query({ snapshot, openKey: keysOf(snapshot, destination), isErased: destination.isErased }),
          ),
      });
      router.rpc(
        SecurityLogService.method.fileSecurityLog,
        calls.unary(async ({ lines }, context) => {
          const caller = context.values.get(callerKey);
          const group = groupOf(caller);
          if (!mayOperate(caller, gateways) && !group) throw forbidden("file a security log");
          const from = group ? (`gateway-${group.name}` as const) : "gateway";
          await fileSecurityLines(archive.securityLogs, from, lines).catch((error: unknown) => {
            throw error instanceof StoreError ? retryLater(Code.Unavailable, error.message, 1_000) : error;
          });
          return {};
        }),
      );
      // Only what a client needs to name a sender. The current directory is the validators'.
      router.rpc(
        SettlementService.method.getDirectory,
        calls.unary(() => ({
          chainId: hexToBytes(archive.chain.chainId),
          institutions: archive
            .serving()
            .current()
            .directory.institutions.map(({ bic }, index) => ({ index, bic })),
        })),
      );
    },
  });
  return { ...server, close: () => server.close().then(() => filer.close(lastFilingMs)) };
}
