/** The admin service for operators and tools (protocol/proto/validator/v1/validator.proto). */
import { Code, ConnectError, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { parseIsoTime } from "../../../lib/iso-time.ts";
import { throttleByTime } from "../../../lib/net/endpoint-cpu-throttle.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { challengeLength } from "../../../protocol/crypto/peer-key-challenge.ts";
import { finalityDocument } from "../../../protocol/ledger/proofs/finality-proof.ts";
import { ruleBook } from "../../../protocol/ledger/rules-by-version.ts";
import {
  AdminService,
  type GetChainReportRequest,
  type GetFinalBlockRequest,
  type WatchStatusRequest,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { callerKey, mayOperate, partyOf, siteOf } from "../access/authorization.ts";
import { forbidden, invalid, retryLater } from "../errors.ts";
import { type Host, isStartupPhase, requireServices, statusWithoutChain } from "../host-process-interface.ts";
import type { Watchers } from "../limits/streams.ts";
import type { Middleware } from "../middleware.ts";
import type { Log } from "../monitoring/logging.ts";
import { chainReportMessage, statusMessage } from "./to-proto.ts";

export interface AdminOptions {
  readonly host: Host;
  readonly calls: Middleware;
  readonly log: Log;
  readonly watchers: Watchers;
  /** Client subjects that may make changes. */
  readonly operators: readonly string[];
  readonly settlementLatency: () => { readonly p50: number; readonly p99: number };
  readonly release: string;
}

/** Minimum time between two WatchStatus responses, so that a fast chain does not cause one for every block. */
const minIntervalMs = 20;
const defaultIntervalMs = 1_000;
/** Maximum transactions in one chain report. */
const maxTransactions = 16;

/** Registers the service. Any known caller may read status and identity, which are public to members anyway. */
export function routeAdmin(router: ConnectRouter, options: AdminOptions): void {
  const { host, calls, log } = options;
  const { unary, stream } = calls;
  const requireOperator = (context: HandlerContext, what: string): void => {
    if (!mayOperate(context.values.get(callerKey), options.operators)) throw forbidden(what);
  };
  const status = createStatusReader(options);

  router.rpc(AdminService.method.getStatus, unary(status));

  router.rpc(
    AdminService.method.watchStatus,
    stream((request, context) => streamStatus(options, status, request, context)),
  );

  router.rpc(
    AdminService.method.getIdentity,
    unary(({ challenge }) => {
      if (challenge.length !== 0 && challenge.length !== challengeLength)
        throw invalid("challenge", `is ${challengeLength} bytes, or none`);
      const signature = challenge.length === 0 ? challenge : host.answerChallenge(challenge);
      return { ...host.identity, signature };
    }),
  );

  router.rpc(
    AdminService.method.provideGenesis,
    unary(async ({ genesis, anchor }, context) => {
      requireOperator(context, "provide the genesis document");
      if (genesis.length === 0) throw invalid("genesis", "is empty");
      const result = await host.provideGenesis(genesis, anchor);
      if (result.kind === "taken") return { chainId: result.chainId };
      log("genesis-refused", { reason: result.reason });
      throw new ConnectError(result.reason, Code.FailedPrecondition);
    }),
  );

  router.rpc(
    AdminService.method.submitGovernance,
    unary(async ({ transaction }, context) => {
      // Its signatures decide what a transaction may do. A site without a running seat has no other way in.
      if (!siteOf(context.values.get(callerKey))) requireOperator(context, "submit governance transactions");
      const result = await requireServices(host).submitGovernance(transaction);
      if (result.kind === "refused") throw invalid("transaction", result.reason);
      if (result.kind === "overloaded")
        throw retryLater(Code.ResourceExhausted, "the pool of governance transactions is full", result.retryAfterMs);
      return { transactionHash: result.hash };
    }),
  );

  router.rpc(
    AdminService.method.confirmDate,
    unary(({ date }, context) => {
      requireOperator(context, "confirm the date");
      return confirmDate(host, date);
    }),
  );

  // The order is audit-logged like every administrative call (`call-audit.ts`).
  router.rpc(
    AdminService.method.recordCommand,
    unary((_, context) => {
      requireOperator(context, "record orders");
      return {};
    }),
  );

  routeProofs(router, options);
}

function routeProofs(router: ConnectRouter, { host, calls: { unary } }: AdminOptions): void {
  const finalBlock = async ({ height, trustedEpoch }: GetFinalBlockRequest) => {
    if (height > Number.MAX_SAFE_INTEGER) throw invalid("height", "is above 2^53 − 1");
    const proof = await requireServices(host).finality(Number(height), Number(trustedEpoch));
    return { proof: proof ? JSON.stringify(finalityDocument(proof)) : "" };
  };
  // Each party has a budget of its own, so that one site cannot blind the others' fork checks.
  const throttled = new Map<string, typeof finalBlock>();
  router.rpc(
    AdminService.method.getFinalBlock,
    unary((request, { values }) => {
      const party = partyOf(values.get(callerKey));
      const answer = throttled.get(party) ?? throttleByTime(finalBlock);
      throttled.set(party, answer);
      return answer(request);
    }),
  );

  router.rpc(
    AdminService.method.getChainReport,
    unary((request) => reportChain(host, request)),
  );
}

function confirmDate(host: Host, text: string) {
  const date = parseIsoTime(text);
  if (date === undefined) throw invalid("date", "is a date such as 2027-03-01, or an RFC 3339 time");
  const refusal = requireServices(host).confirmDate(date);
  if (refusal !== "") throw new ConnectError(refusal, Code.FailedPrecondition);
  return {};
}

async function reportChain(host: Host, { trustedEpoch, transactions, knownGovernance }: GetChainReportRequest) {
  const services = requireServices(host);
  if (trustedEpoch > Number.MAX_SAFE_INTEGER) throw invalid("trusted_epoch", "is above 2^53 − 1");
  if (transactions.length > maxTransactions) throw invalid("transactions", `at most ${maxTransactions}`);
  if (transactions.some(({ length }) => length !== 32)) throw invalid("transactions", "are 32 bytes each");
  const report = chainReportMessage(await services.chainReport(Number(trustedEpoch), transactions));
  const isKnown = report.governance && Buffer.compare(sha256(report.governance), knownGovernance) === 0;
  return isKnown ? { ...report, governance: new Uint8Array(0) } : report;
}

function createStatusReader({ host, release, settlementLatency }: AdminOptions): () => StatusMessage {
  const residentMemory = createMemoryReader();
  return () => {
    const services = host.services();
    const ofProcess = {
      release,
      residentMemoryBytes: BigInt(residentMemory()),
      protocolVersions: [...ruleBook.keys()],
      storageCorrupt: host.isStorageCorrupt(),
      wrappingKeyId: host.wrappingKeyId(),
    };
    if (!services) return { seat: host.seat, region: host.region, ...statusWithoutChain(host), ...ofProcess };
    return { ...statusMessage(services.status(), settlementLatency()), ...ofProcess };
  };
}

const startupPollMs = 250;

/** Yields the status at once, after each significant change, and at least once per requested interval. */
async function* streamStatus(
  { host, watchers }: AdminOptions,
  status: () => StatusMessage,
  request: WatchStatusRequest,
  { signal, values }: HandlerContext,
): AsyncGenerator<StatusMessage> {
  const interval = Math.min(60_000, Math.max(minIntervalMs, request.intervalMs || defaultIntervalMs));
  const minInterval = Math.min(interval, Math.max(minIntervalMs, request.closestMs));
  const releaseSlot = watchers.acquire(values.get(callerKey));
  const change = createChangeWatcher(host, signal);
  try {
    let lastSent = status();
    while (!signal.aborted) {
      yield lastSent;
      const due = performance.now() + interval;
      let now: StatusMessage;
      do {
        await change.sleep(minInterval);
        // No event announces the next startup phase.
        await change.next(
          Math.min(due - performance.now(), isStartupPhase(lastSent.role ?? "") ? startupPollMs : interval),
        );
        now = status();
      } while (!signal.aborted && performance.now() < due && !isSignificantChange(lastSent, now, request.heightStep));
      lastSent = now;
    }
  } finally {
    change.close();
    releaseSlot();
  }
}

/** Reads the process's resident memory, bytes, at most once a second: for each status it took 1 % of the CPU time. */
function createMemoryReader(): () => number {
  let bytes = 0;
  let readAt = Number.NEGATIVE_INFINITY;
  return () => {
    const now = performance.now();
    if (now - readAt >= 1_000) [bytes, readAt] = [process.memoryUsage.rss(), now];
    return bytes;
  };
}

type StatusMessage = ReturnType<typeof statusMessage>;

/** Returns whether a reader that got `before` needs an answer, if it wants one every `heightStep` blocks. */
function isSignificantChange(before: StatusMessage, now: StatusMessage, heightStep: number): boolean {
  if (heightStep === 0) return true;
  const moved = Number(now.finalizedHeight ?? 0) - Number(before.finalizedHeight ?? 0);
  const fingerprint = ({ role, voting, epoch, notReady, storageCorrupt, liveMembers }: StatusMessage) =>
    [role, voting, epoch, notReady, storageCorrupt, ...(liveMembers ?? [])].join();
  return moved >= heightStep || fingerprint(before) !== fingerprint(now);
}

interface ChangeWatcher {
  /** Waits for this time, or until the call ends. */
  readonly sleep: (ms: number) => Promise<void>;
  /** Resolves at the first change since the last call resolved, or after this time. */
  readonly next: (ms: number) => Promise<void>;
  readonly close: () => void;
}

/** Follows a validator's changes for one slow reader. Any number of changes between two reads counts as one. */
function createChangeWatcher(host: Host, signal: AbortSignal): ChangeWatcher {
  let changed = false;
  let wake: (() => void) | undefined;
  let unsubscribe: (() => void) | undefined;
  const markChanged = (): void => {
    changed = true;
    wake?.();
  };
  const subscribe = (): void => {
    unsubscribe ??= host.services()?.watchStatus(markChanged);
  };
  subscribe();
  // The start of a chain is a change too.
  if (!unsubscribe)
    void host.started.then(() => {
      if (signal.aborted) return;
      subscribe();
      markChanged();
    });
  const sleepUntil = (ms: number, until: () => boolean): Promise<void> =>
    new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        signal.removeEventListener("abort", finish);
        wake = undefined;
        resolve();
      };
      const timer = setTimeout(finish, Math.max(0, ms));
      signal.addEventListener("abort", finish, { once: true });
      if (signal.aborted || until()) return finish();
      wake = () => {
        if (until()) finish();
      };
    });
  return {
    sleep: (ms) => sleepUntil(ms, () => false),
    next: async (ms) => {
      await sleepUntil(ms, () => changed);
      changed = false;
    },
    close: () => unsubscribe?.(),
  };
}
