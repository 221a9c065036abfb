/**
 * The connection to one validator process: fetches its identity, then streams its status. There is one HTTP/2 session
 * at a time. A validator can cost at most one bounded message every half `statusEveryMs`, and an idle connection ends
 * after `idleTimeoutMs`.
 */

import { randomBytes } from "node:crypto";
import { ConnectError } from "@connectrpc/connect";
import { type ConnectOptions, connectValidator } from "../../../client/connect.ts";
import { sanitizeText } from "../../../client/sanitize-text.ts";
import { anySignal } from "../../../lib/async/any-signal.ts";
import type { TlsPems } from "../../../lib/service/tls-files.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { challengeLength } from "../../../protocol/crypto/peer-key-challenge.ts";
import type { GetChainReportResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { backoffDelay } from "../../kube/backoff.ts";
import { type Clock, sleep } from "../../kube/clock.ts";
import type { PublicKeys } from "../../plan/governance-transaction-types.ts";
import type { Claim } from "../../plan/observed-state-types.ts";
import { policiesIn } from "./bank-policies.ts";
import { institutionKeysIn } from "./institution-keys.ts";
import { type ClaimedStatus, readKeys, readStatus } from "./parse-unverified-status.ts";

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
export type Credentials = () => Partial<TlsPems>;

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
  /** These eight reject with `ConnectError`. */
  readonly chainReport: (trustedEpoch: number, transactions: readonly Uint8Array[]) => Promise<GetChainReportResponse>;
  readonly provideGenesis: (document: Uint8Array, anchor: string) => Promise<void>;
  readonly submitGovernance: (transaction: Uint8Array) => Promise<void>;
  readonly confirmDate: (date: string) => Promise<void>;
  readonly recordCommand: (order: AuditedCommand) => Promise<void>;
  readonly requestBlocks: () => Promise<void>;
  /** Resolves with the public keys of the institutions that are not suspended, hexadecimal by BIC. They are unproven. */
  readonly institutionKeys: () => Promise<ReadonlyMap<string, string>>;
  /** Resolves with the banks' controls, as `policiesIn` writes them. They are unproven. */
  readonly policies: () => Promise<string>;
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
  const { url, servername } = target;
  const tls = () => ({ ...options.credentials?.(), ...(servername !== undefined && { servername }) });
  // The status stream shows that the validator is there, so pings can be rare.
  const link = connectValidator(url, { tls, maxBytes: maxStatusBytes, pingEveryMs: idleTimeoutMs });
  const { admin } = link;
  const { admin: reports, settlement } = link.limitedTo(maxReportBytes);

  async function attempt(signal: AbortSignal, succeeded: () => void): Promise<string> {
    const challenge = randomBytes(challengeLength);
    const identity = await admin.getIdentity({ challenge }, { signal, timeoutMs: callTimeoutMs });
    handlers.onConnected(readKeys(identity, challenge));
    const wanted = { intervalMs: idleStatusIntervalMs, closestMs: statusEveryMs, heightStep };
    const idle = new AbortController();
    const onIdle = () => idle.abort(new Error(`it sent nothing for ${idleTimeoutMs / 1_000} s`));
    let cancel = clock.after(idleTimeoutMs, onIdle);
    try {
      for await (const status of admin.watchStatus(wanted, { signal: anySignal(signal, idle.signal) })) {
        cancel();
        handlers.onStatus(readStatus(status));
        succeeded();
        // Honest validators respect `statusEveryMs`; statuses of others are read at most twice as often.
        await sleep(clock, statusEveryMs / 2, signal);
        cancel = clock.after(idleTimeoutMs, onIdle);
      }
    } finally {
      cancel();
    }
    return "it closed the connection";
  }

  async function run(): Promise<void> {
    const { signal } = closing;
    for (let failures = 0; !signal.aborted;) {
      let reason: string;
      try {
        reason = await attempt(signal, () => {
          failures = 0;
        });
      } catch (error) {
        reason = ConnectError.from(error).rawMessage;
      }
      link.close();
      if (signal.aborted) return;
      handlers.onDisconnected(sanitizeText(reason));
      failures += 1;
      await sleep(clock, backoffDelay({ ...backoff, maxMs: retryMs }, failures, random), signal);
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
      const report = await reports.getChainReport({ ...request, knownGovernance: sha256(known) }, call);
      governance = report.governance.length > 0 ? report.governance : known;
      return { ...report, governance };
    },
    async provideGenesis(genesis, anchor) {
      await admin.provideGenesis({ genesis, anchor }, call);
    },
    async submitGovernance(transaction) {
      await admin.submitGovernance({ transaction }, call);
    },
    confirmDate: async (date) => void (await admin.confirmDate({ date }, call)),
    requestBlocks: async () => void (await link.settlement.requestBlocks({}, call)),
    institutionKeys: async () => institutionKeysIn(await settlement.getDirectory({}, call)),
    policies: async () => policiesIn(await settlement.getDirectory({}, call)),
    async recordCommand(order) {
      await admin.recordCommand(order, call);
    },
    async close() {
      closing.abort();
      link.close();
      await ended;
    },
  };
}

export interface RemoteCalls extends Pick<Connection, "chainReport" | "submitGovernance"> {
  /** Resolves with the unverified proof as JSON, or "". `height` 0: the newest. Rejects with `ConnectError`. */
  readonly finalBlock: (height: number, trustedEpoch: number, signal: AbortSignal) => Promise<string>;
}

/** Calls a seat of another site, over a new connection each time: this is rare, and nothing is left to close. */
export function remoteCalls(url: string, { tls, pinnedTo }: ConnectOptions): RemoteCalls {
  const call = { timeoutMs: callTimeoutMs };
  return {
    async chainReport(epoch, transactions) {
      using link = connectValidator(url, { tls, pinnedTo, maxBytes: maxReportBytes });
      return await link.admin.getChainReport({ trustedEpoch: BigInt(epoch), transactions: [...transactions] }, call);
    },
    async finalBlock(height, epoch, signal) {
      using link = connectValidator(url, { tls, pinnedTo, maxBytes: maxReportBytes });
      const request = { height: BigInt(height), trustedEpoch: BigInt(epoch) };
      return (await link.admin.getFinalBlock(request, { ...call, signal })).proof;
    },
    async submitGovernance(transaction) {
      using link = connectValidator(url, { tls, pinnedTo, maxBytes: maxStatusBytes });
      await link.admin.submitGovernance({ transaction }, call);
    },
  };
}
