/**
 * The connection to one validator process: fetches its identity, then streams its status. There is one HTTP/2 session
 * at a time. A validator can cost at most one bounded message every half `statusEveryMs`, and an idle connection ends
 * after `idleTimeoutMs`.
 */
import { randomBytes } from "node:crypto";
import type { SecureClientSessionOptions } from "node:http2";
import { type Client, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { withReadDeadline } from "../../../lib/net/timeout-after-io-transport.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { challengeLength } from "../../../protocol/crypto/peer-key-challenge.ts";
import { AdminService, type GetChainReportResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { backoffDelay } from "../../kube/backoff.ts";
import { type Clock, sleep } from "../../kube/clock.ts";
import type { PublicKeys } from "../../plan/governance-transaction-types.ts";
import type { Claim } from "../../plan/observed-state-types.ts";
import { openSession } from "./http2-session.ts";
import { type ClaimedStatus, readKeys, readStatus, sanitizeText } from "./parse-unverified-status.ts";

/** A pod to ask for reports. */
export interface ReportTarget {
  /** Name of the identity. */
  readonly identity: string;
  /** Uid of the pod. */
  readonly podUid: string;
  /** `http://…` on the loopback address, `https://…` elsewhere. */
  readonly url: string;
  /** Host name in the pod's certificate, when it differs from the url's. */
  readonly servername?: string;
}

/** Authority of the validators' certificates, the operator's certificate and its key, PEM. */
export type Credentials = () => Pick<SecureClientSessionOptions, "ca" | "cert" | "key">;

export interface ConnectionHandlers {
  /** Called after every connection or reconnection. */
  readonly onConnected: (keys: Claim<PublicKeys>) => void;
  readonly onStatus: (status: ClaimedStatus) => void;
  /** Called when the connection is lost or could not be made; it is retried. `reason` is a sentence. */
  readonly onDisconnected: (reason: string) => void;
}

export interface ConnectionOptions {
  readonly clock: Clock;
  readonly random: () => number;
  /** Minimum interval between two statuses. */
  readonly statusEveryMs: number;
  /** Maximum delay between two connection attempts. */
  readonly retryMs: number;
  readonly credentials: Credentials | undefined;
}

/** A user command, for the validators' audit trails. */
export interface AuditedCommand {
  readonly order: string;
  /** Its author; "" if unknown. */
  readonly by: string;
  /** How the operator determined the author. */
  readonly source: string;
}

export interface Connection {
  readonly target: ReportTarget;
  /** These four reject with `ConnectError`. */
  readonly chainReport: (trustedEpoch: number, transactions: readonly Uint8Array[]) => Promise<GetChainReportResponse>;
  readonly provideGenesis: (document: Uint8Array, anchor: string) => Promise<void>;
  readonly submitGovernance: (transaction: Uint8Array) => Promise<void>;
  readonly recordCommand: (order: AuditedCommand) => Promise<void>;
  /** Resolves when everything has ended. */
  readonly close: () => Promise<void>;
}

const callTimeoutMs = 5_000;
/** Maximum interval between two statuses of an idle chain. */
const idleStatusIntervalMs = 10_000;
/** Blocks after which the validator sends a status; a learner's lag is measured in these steps (`poll-schedule.ts`). */
const heightStep = 16;
/**
 * Silence after which the connection counts as dead, ms; shorter than the time after which the planner ignores the last
 * report.
 */
const idleTimeoutMs = 25_000;
/** Pauses between attempts to connect; a starting pod answers within seconds. */
const backoff = { initialMs: 250, floorMs: 100 };
/** Limits of answers, bytes. A set of a thousand members with all keys ever used takes a few MiB; a status is small. */
const maxReportBytes = 16 << 20;
const maxStatusBytes = 256 << 10;

/** Connects at once, and again after every failure until it is closed. */
export function connect(target: ReportTarget, handlers: ConnectionHandlers, options: ConnectionOptions): Connection {
  const { clock, random, statusEveryMs, retryMs } = options;
  const closing = new AbortController();
  let link = openLink(target, options);

  async function attempt(signal: AbortSignal, succeeded: () => void): Promise<string> {
    const challenge = randomBytes(challengeLength);
    const { small } = link;
    const identity = await small.getIdentity({ challenge }, { signal, timeoutMs: callTimeoutMs });
    handlers.onConnected(readKeys(identity, challenge));
    const wanted = { intervalMs: idleStatusIntervalMs, closestMs: statusEveryMs, heightStep };
    for await (const status of withIdleTimeout(small.watchStatus(wanted, { signal }))) {
      handlers.onStatus(readStatus(status));
      succeeded();
      // Honest validators respect `statusEveryMs`; statuses of others are read at most twice as often.
      await sleep(clock, statusEveryMs / 2, signal);
    }
    return "it closed the connection";
  }

  /** Ends the connection when nothing arrives for `idleTimeoutMs`. */
  async function* withIdleTimeout<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
    let cancel = clock.after(idleTimeoutMs, () => link.end(`it sent nothing for ${idleTimeoutMs / 1_000} s`));
    try {
      for await (const item of items) {
        cancel();
        yield item;
        cancel = clock.after(idleTimeoutMs, () => link.end(`it sent nothing for ${idleTimeoutMs / 1_000} s`));
      }
    } finally {
      cancel();
    }
  }

  async function run(): Promise<void> {
    const { signal } = closing;
    for (let failures = 0; !signal.aborted; ) {
      let reason: string;
      try {
        reason = await attempt(signal, () => {
          failures = 0;
        });
      } catch (error) {
        reason = ConnectError.from(error).rawMessage;
      }
      link.end("it is opened again");
      if (signal.aborted) return;
      handlers.onDisconnected(sanitizeText(reason));
      failures += 1;
      await sleep(clock, backoffDelay({ ...backoff, maxMs: retryMs }, failures, random), signal);
      link = openLink(target, options);
    }
  }
  const ended = run();

  const call = { timeoutMs: callTimeoutMs, signal: closing.signal };
  let governance: Uint8Array = new Uint8Array(0);
  return {
    target,
    async chainReport(trustedEpoch, transactions) {
      const known = governance;
      const request = { trustedEpoch: BigInt(trustedEpoch), transactions: [...transactions] };
      const report = await link.large.getChainReport({ ...request, knownGovernance: sha256(known) }, call);
      governance = report.governance.length > 0 ? report.governance : known;
      return { ...report, governance };
    },
    async provideGenesis(genesis, anchor) {
      await link.small.provideGenesis({ genesis, anchor }, call);
    },
    async submitGovernance(transaction) {
      await link.small.submitGovernance({ transaction }, call);
    },
    async recordCommand(order) {
      await link.small.recordCommand(order, call);
    },
    async close() {
      closing.abort();
      link.end("closed");
      await ended;
      link.end("closed");
    },
  };
}

/** Calls a seat of another site, over a new connection each time: this is rare, and nothing is left to close. */
export function remoteCalls(url: string, options: LinkOptions): Pick<Connection, "chainReport" | "submitGovernance"> {
  async function call<Result>(use: (link: Link) => Promise<Result>): Promise<Result> {
    const link = openLink({ url }, options);
    return use(link).finally(() => link.end("done"));
  }
  const limit = { timeoutMs: callTimeoutMs };
  return {
    chainReport: (epoch, transactions) =>
      call(({ large }) =>
        large.getChainReport({ trustedEpoch: BigInt(epoch), transactions: [...transactions] }, limit),
      ),
    submitGovernance: (transaction) =>
      call(async ({ small }) => void (await small.submitGovernance({ transaction }, limit))),
  };
}

type LinkOptions = Pick<ConnectionOptions, "clock" | "credentials">;

interface Link {
  readonly small: Client<typeof AdminService>;
  /** Client for answers that may be large. */
  readonly large: Client<typeof AdminService>;
  readonly end: (reason: string) => void;
}

function openLink(
  { url, servername }: Pick<ReportTarget, "url" | "servername">,
  { clock, credentials }: LinkOptions,
): Link {
  const tls = { ...credentials?.(), ...(servername === undefined ? {} : { servername }) };
  const session = openSession(url, tls, clock);
  const transportOptions = { httpVersion: "2" as const, baseUrl: url, sessionManager: session, acceptCompression: [] };
  const client = (readMaxBytes: number) =>
    createClient(AdminService, withReadDeadline(createConnectTransport({ ...transportOptions, readMaxBytes })));
  return { small: client(maxStatusBytes), large: client(maxReportBytes), end: session.end };
}
