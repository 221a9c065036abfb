/** A validator with scripted answers and the servers around it, for tests of the services. */

import { createHash } from "node:crypto";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { clientsOver } from "../../../client/connect.ts";
import { parseConfig } from "../../../lib/service/config.ts";
import { createLogger } from "../../../lib/service/log.ts";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildBundle, writeEntry } from "../../../protocol/codec/payment-bundle.ts";
import {
  messageHeaderLength,
  multipleInstitutions,
  parseMessage,
  readRecord,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import { messageWith } from "../../../protocol/codec/testing/builders.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { digest, height, zeroDigest } from "../../../protocol/consensus/types.ts";
import { encodeEntryOutcomes } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import type { Access } from "../../../protocol/ledger/state/institutions/access.ts";
import { type ValidatorConfig, validatorProgram } from "../../config.ts";
import type {
  AccountState,
  Directory,
  PaymentState,
  SettledBlock,
  SubmitResult,
  ValidatorServices,
  ValidatorStatus,
} from "../../driver/service-interfaces.ts";
import { BlockPrunedError } from "../../driver/service-interfaces.ts";
import { nothingReplayed } from "../../driver/shadow/history-replay.ts";
import type { Host } from "../host-process-interface.ts";
import type { RpcServer } from "../http2-server.ts";
import { createLog } from "../monitoring/logging.ts";
import { createMetrics, type Metrics } from "../monitoring/metrics.ts";
import { noTelemetry, type Telemetry } from "../monitoring/payment-tracing.ts";
import { startRpc } from "../start-services.ts";

export const sha256 = (bytes: Uint8Array): Uint8Array => createHash("sha256").update(bytes).digest();

/** No institution has any access. */
const directory: Directory = {
  chainId: digest("ab".repeat(32)),
  institutions: [0, 1, 2].map((index) => ({
    index,
    bic: `BANK${index}`,
    key: new Uint8Array(32).fill(index),
    suspended: false,
    reachableParties: [],
  })),
  accounts: [{ index: 0, institution: 0, currency: "EUR", balance: -5n, debitCap: 10n }],
  zones: ["EU"],
  expiryWindow: 86_400_000,
  duplicateWindow: 432_000_000,
  members: [{ seat: "one", power: 1, region: "eu-west", zones: ["EU"] }],
  faultPower: 0,
};

const account: AccountState = {
  index: 0,
  currency: "EUR",
  balance: -5n,
  debitCap: 10n,
  perPaymentLimit: undefined,
  perDayLimit: 100n,
  businessDate: 20_260_101,
  closesAt: BigInt(Date.UTC(2026, 0, 2)),
  nextBusinessDate: 20_260_102,
  held: 2n,
  queued: 0n,
  queuedPayments: 0,
  paidToday: 7n,
  ...{ urgentReservation: 0n, urgentRemaining: 0n, instantReservation: 0n, instantRemaining: 0n },
  ...{ floor: undefined, ceiling: undefined, dueScheduled: 0n, dueUnderReview: 0n, dueIncoming: 0n },
};

export const status: ValidatorStatus = {
  seat: "one",
  region: "eu-west",
  epoch: 1,
  view: 7,
  finalizedHeight: 5,
  settledHeight: 4,
  historyFrom: 1,
  releaseChecks: { replay: nothingReplayed, reference: undefined },
  duplicateWindow: 432_000_000,
  paymentsPerDay: 100_000,
  governanceHeight: 0,
  changedHeight: 0,
  executedHeight: 5,
  stateRoot: zeroDigest,
  role: "validator",
  voting: true,
  notReady: "",
  queuedPayments: 3,
  settledPayments: 1_000,
  awaitsSeal: true,
  standings: [{ id: "two", score: 20, reason: "slow", demoted: true }],
  degradedRegions: ["us-east"],
  zones: [],
  peers: [{ seat: "two", region: "us-east", connected: false, rttMs: 1.5 }],
  leader: "one",
  timeouts: 2,
  blockTime: 1_700_000_000_000,
  restedMs: 0,
  stallMs: 0,
  block: digest("cd".repeat(32)),
  blockPayments: 9,
  blockView: 4,
  liveMembers: ["one"],
};

/** Returns a payment message from an institution. Its signature is invalid. */
export function paymentMessage(institution: number, payments = 1): Uint8Array {
  const records = new Uint8Array(payments * recordLength);
  for (let i = 0; i < payments; i++)
    writeRecord(records, i, {
      uetr: sha256(Uint8Array.of(i)).subarray(0, 16),
      debtor: 0,
      creditor: 1,
      amount: 100,
      currency: 978,
      valueDate: 20_260_101,
      commitment: new Uint8Array(24),
    });
  return messageWith({ institution, messageIdHash: new Uint8Array(32).fill(1), expiry: 1_800_000_000_000 }, records);
}

/** Returns a bundle with one payment of each institution. Its signature is invalid. */
export function paymentBundle(institutions: readonly number[]): Uint8Array {
  const entries = institutions.map((institution) => {
    const record = readRecord(paymentMessage(institution).subarray(messageHeaderLength), 0);
    return writeEntry({ record, institution, messageIdHash: new Uint8Array(32).fill(1), expiry: 1_800_000_000_000 });
  });
  const fields = {
    chainId: zeroDigest,
    zone: 0,
    delegate: new Uint8Array(32),
    signedAt: 0,
    privateRoot: new Uint8Array(32),
  };
  return buildBundle(fields, concat(...entries), () => new Uint8Array(64));
}

/** Returns a settled block with one message from institution 0 that credits institution 1. */
export function settledBlock(at: number): SettledBlock {
  const outcome = {
    institution: 0,
    messageIdHash: new Uint8Array(32).fill(1),
    messageHash: new Uint8Array(32).fill(2),
    payments: 2,
    settled: 1,
    codes: Uint8Array.of(0, 4),
    creditors: [1],
  };
  return {
    height: height(at),
    view: at,
    epoch: 0,
    time: at * 1_000,
    block: digest("ef".repeat(32)),
    receiptsRoot: new Uint8Array(32).fill(3),
    messages: [outcome],
  };
}

function outcomeOfBundle(institutions: readonly number[]): MessageOutcome {
  const parsed = unwrap(parseMessage(paymentBundle(institutions)));
  const codes = new Uint8Array(institutions.length);
  return {
    institution: multipleInstitutions,
    messageIdHash: new Uint8Array(32),
    messageHash: new Uint8Array(32),
    payments: codes.length,
    settled: codes.length,
    codes,
    creditors: [1],
    entries: encodeEntryOutcomes(parsed, new Uint8Array(32 * codes.length), codes, () => 1),
  };
}

/** Records a scripted validator's calls and sets its next answers. */
const noArchive = { blockRange: async () => undefined, async *privatePayloads() {}, reportArchive: async () => {} };

export interface Script {
  readonly services: ValidatorServices;
  readonly submitted: {
    readonly message: Uint8Array;
    readonly privatePayload: Uint8Array | undefined;
    readonly traceparents: string;
  }[];
  answerSubmit: (message: Uint8Array) => Promise<SubmitResult>;
  status: ValidatorStatus;
  /** Notifies the watchers of the status. */
  readonly changed: () => void;
  readonly watching: () => number;
  readonly blocks: SettledBlock[];
  /** Institutions of the settled bundle's entries. */
  bundle: readonly number[];
  /** Returns the number of settlement streams that ended. */
  readonly ended: () => number;
}

const settledPayment = (uetr: Uint8Array): PaymentState => ({
  kind: "settled",
  height: height(1),
  code: 0,
  messageIdHash: new Uint8Array(32),
  record: new Uint8Array(64).fill(uetr[0] ?? 0),
});

const idLookups: Pick<
  Script["services"],
  "paidAt" | "followUp" | "pending" | "findPending" | "listPending" | "countPending" | "listQueue" | "waitStateOf"
> = {
  followUp: async () => ({ kind: "unknown" }),
  paidAt: async (_, payments) => payments.map(({ uetr, reference }) => ({ height: (uetr ?? reference)?.[0] ?? 0 })),
  findPending: async (ids) => ids.map(() => ({ kind: "unknown" })),
  listPending: () => [],
  countPending: () => 0,
  listQueue: () => ({ payments: [], total: 0 }),
  waitStateOf: ({ priority }) => ({ priority, rank: 0, missing: 0n, isReserved: false }),
  pending: async (_, payments) => payments.map(({ uetr }) => uetr !== undefined),
};

/** Returns services that accept everything by default. */
export function scriptedServices(): Script {
  const listeners = new Set<() => void>();
  let ended = 0;
  const block = settledBlock(1);
  const [outcome] = block.messages;
  if (!outcome) throw new Error("the scripted block has a message");
  const script: Script = {
    submitted: [],
    answerSubmit: async (message) => ({ kind: "accepted", messageHash: sha256(message.subarray(0, 224)) }),
    status,
    changed: () => {
      for (const listener of [...listeners]) listener();
    },
    watching: () => listeners.size,
    blocks: [block],
    bundle: [],
    ended: () => ended,
    services: {
      submit: (message, privatePayload, traceparents) => {
        script.submitted.push({ message, privatePayload, traceparents });
        return script.answerSubmit(message);
      },
      messages: async (_, ids) => ids.map(() => ({ kind: "unknown" })),
      shed: () => undefined,
      gatherMs: () => 0,
      requestBlocks() {},
      settlements: async function* (fromHeight, signal) {
        try {
          if (fromHeight === 99) throw new BlockPrunedError(100);
          for (const settled of script.blocks) if (settled.height >= fromHeight) yield settled;
          if (!signal.aborted)
            await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
        } finally {
          ended += 1;
        }
      },
      message: async (institution) => {
        if (institution === multipleInstitutions)
          return { kind: "settled", rejected: 1, height: height(1), outcome: outcomeOfBundle(script.bundle) };
        return institution === 0 ? { kind: "settled", rejected: 0, height: height(1), outcome } : { kind: "unknown" };
      },
      payment: async (institution, { reference = new Uint8Array(16), uetr = reference }) =>
        institution === 0 ? settledPayment(uetr) : { kind: "unknown" },
      received: async (institution, { reference = new Uint8Array(16), uetr = reference }) =>
        institution === 1 ? { sender: 0, state: settledPayment(uetr) } : undefined,
      ...idLookups,
      horizon: () => ({ forgottenUntil: 1_000, height: 2 ** 32 + 7, time: 9_000 }),
      proof: async (institution) =>
        institution === 0
          ? { kind: "proof", bytes: Uint8Array.of(1, 2, 3) }
          : { kind: "none", reason: "no such payment" },
      ...noArchive,
      refreshBlockProof: async () => undefined,
      refreshProof: async () => ({ kind: "none", reason: "no such payment" }),
      privatePayload: async (hash) =>
        hash[0] === 2
          ? { kind: "found", content: Uint8Array.of(9), signed: Uint8Array.of(8), institution: 0, creditors: [1] }
          : { kind: "none", reason: "no private payload of this message for this caller" },
      directory: () => directory,
      sites: () => undefined,
      shares: () => [],
      accounts: (institution) => ({ height: 5, time: 1_000, accounts: institution === 0 ? [account] : [] }),
      status: () => script.status,
      watchStatus: (changed) => {
        listeners.add(changed);
        return () => listeners.delete(changed);
      },
      packet: () => undefined,
      settledSections: () => ({ chainId: "00".repeat(32), sections: {}, height: 0, time: 0 }),
      confirmDate: () => "",
      submitGovernance: async (transaction) =>
        transaction.length > 2
          ? { kind: "overloaded", retryAfterMs: 1_000 }
          : transaction.length > 1
            ? { kind: "accepted", hash: sha256(transaction) }
            : { kind: "refused", reason: "not signed by the governance set" },
      chainReport: async (from) => ({
        final: undefined,
        handovers: [Uint8Array.of(from)],
        components: {
          governance: Uint8Array.of(1),
          governancePath: Uint8Array.of(2),
          coverage: Uint8Array.of(3),
          coveragePath: Uint8Array.of(4),
        },
        outcomes: [],
        shadow: { compared: undefined, blocks: 0, payments: 0, mismatch: undefined },
        rehearsed: [],
      }),
      finality: async () => undefined,
      backup: async () => ({ kind: "none", reason: "this validator has no proven checkpoint yet" }),
    },
  };
  return script;
}

/** Returns a process with scripted services. Without them it waits for genesis `{}`. */
export function scriptedHost(services: ValidatorServices | undefined): Host {
  let running = services;
  const started = Promise.withResolvers<void>();
  if (running) started.resolve();
  return {
    seat: "one",
    region: "eu-west",
    identity: {
      blsKey: new Uint8Array(48).fill(1),
      peerKey: new Uint8Array(32).fill(2),
      proofOfPossession: new Uint8Array(96).fill(3),
      peerProof: new Uint8Array(64).fill(4),
    },
    answerChallenge: (challenge) => new Uint8Array(64).fill(challenge[0] ?? 0),
    retired: () => "",
    isStorageCorrupt: () => false,
    services: () => running,
    started: started.promise,
    note: () => {},
    readTrail: () => undefined,
    wrappingKeyId: () => "",
    phase: () => "waiting",
    provideState: async () => ({ kind: "refused", reason: "this validator does not wait for a state" }),
    provideGenesis: async (document) => {
      if (new TextDecoder().decode(document) !== "{}")
        return { kind: "refused", reason: "another genesis is in the volume" };
      running ??= scriptedServices().services;
      started.resolve();
      return { kind: "taken", chainId: new Uint8Array(32).fill(4) };
    },
  };
}

/** Returns a configuration, parsed as from a file. */
export function configFrom(overrides: object = {}): ValidatorConfig {
  return parseConfig(validatorProgram, {
    seat: "one",
    dataDir: "data",
    p2p: { listen: ["/ip4/127.0.0.1/tcp/0"] },
    rpc: { host: "127.0.0.1", port: 0 },
    metrics: { host: "127.0.0.1", port: 0 },
    ...overrides,
  });
}

export function captureLog(level: string) {
  const lines: Record<string, unknown>[] = [];
  const destination = { write: (line: string) => void lines.push(JSON.parse(line)) };
  const log = createLog(createLogger({ level, fields: { seat: "one" }, destination }));
  return { log, lines };
}

export interface TestServer {
  readonly rpc: RpcServer;
  readonly metrics: Metrics;
  /** Parsed log lines so far. */
  readonly lines: Record<string, unknown>[];
  readonly url: string;
}

/** Starts the real server on a free port. */
export async function startTestServer(
  host: Host,
  options: {
    readonly config?: ValidatorConfig["rpc"];
    readonly tls?: { cert: string; key: string; ca: string };
    readonly telemetry?: Telemetry;
  } = {},
): Promise<TestServer> {
  const metrics = createMetrics("one");
  const { log, lines } = captureLog("debug");
  const rpc = await startRpc({
    config: options.config ?? configFrom().rpc,
    tls: options.tls,
    host,
    metrics,
    log,
    telemetry: options.telemetry ?? noTelemetry,
    settlementLatency: () => ({ p50: 5, p99: 12 }),
    release: "1.2.3",
  });
  return { rpc, metrics, lines, url: `${options.tls ? "https" : "http"}://127.0.0.1:${rpc.port}` };
}

/** Starts the real server with mutual TLS. `roles`: subjects by role, as in `rpc.tls` of the configuration. */
export function startTlsServer(services: ValidatorServices, own: Issued, ca: string, roles: object, limits = {}) {
  const tls = { cert: "c", key: "k", ca: "a", ...roles };
  const { rpc } = configFrom({ rpc: { host: "127.0.0.1", port: 0, tls, limits } });
  return startTestServer(scriptedHost(services), { config: rpc, tls: { ...own, ca } });
}

/** Returns clients of both services over one connection. */
export function createClients(url: string, nodeOptions: object = {}, protocol: "connect" | "grpc" = "connect") {
  const options = { baseUrl: url, nodeOptions, acceptCompression: [] };
  const transport =
    protocol === "grpc"
      ? createGrpcTransport(options)
      : createConnectTransport({ ...options, httpVersion: "2", useBinaryFormat: true });
  return clientsOver(transport);
}

/** Gives the first institutions this access from now on. */
export function setAccess(services: ValidatorServices, ...access: readonly Access[]): void {
  const before = services.directory();
  const after = { ...before, institutions: before.institutions.map((each, at) => ({ ...each, access: access[at] })) };
  Object.assign(services, { directory: () => after });
}
