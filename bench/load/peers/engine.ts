/** Sends a peer the messages and bundles that validators get, and checks that its ledger did the work. */
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { viewOf, writeU64 } from "../../../protocol/codec/binary-reader-writer.ts";
import { entryOffset } from "../../../protocol/codec/payment-bundle.ts";
import { entryLength, parseMessage, recordOffset, strideOf } from "../../../protocol/codec/payment-message.ts";
import { createBundleQueue } from "../bundle-queue.ts";
import type { Workload } from "../generator-ipc-messages.ts";
import { type Engine, type InFlightMessage, trackMessage } from "../send-and-track-messages.ts";
import { createMessageMaker } from "../signed-message-builder.ts";
import { openingBalance } from "./workload.ts";

/** A signed message, or the entries of a bundle that is not signed yet. */
export interface Payments {
  readonly message?: Uint8Array;
  readonly records: Uint8Array;
  /** Bytes per payment in `records`. */
  readonly stride: number;
  /** Returns the sender of the payment that begins at this byte of `records`. */
  readonly institutionAt: (start: number) => number;
}

export interface LedgerState {
  readonly payments: number;
  readonly balances: readonly number[];
}

export interface PeerClient {
  /** Number of bundles that may await acceptance at once; 0 sends each payment alone. */
  readonly lanes: number;
  /** Resolves after the commit with the number of rejected payments. May call `accepted` earlier. */
  readonly submit: (payments: Payments, accepted: () => void) => Promise<number>;
  /** Reads the ledger of every running replica. */
  readonly readReplicas: () => Promise<readonly LedgerState[]>;
  readonly retries: () => number;
  readonly close: () => void;
}

function fromEntries(records: Uint8Array): Payments {
  const view = viewOf(records);
  return { records, stride: entryLength, institutionAt: (at) => view.getUint32(at + entryOffset.institution, true) };
}

function fromMessage(message: Uint8Array): Payments {
  const parsed = parseMessage(message);
  if (parsed.kind === "refused") throw new Error(parsed.error.reason);
  const { header, records } = parsed.value;
  return { message, records, stride: strideOf(header.kind), institutionAt: () => header.institution };
}

/**
 * Rejects if the peer settles a duplicate or an overdraft. The engine's `resolve` rejects unless every replica has all
 * payments and the balances that follow from them within `catchUpMs`.
 */
export async function createPeerEngine(
  workload: Workload,
  client: PeerClient,
  onRefused: (reason: string) => void,
  catchUpMs = 30_000,
): Promise<Engine> {
  const expected = { payments: 0, balances: workload.accounts.map(() => openingBalance) };
  book(expected, await probeRules(workload, client));
  let [sent, settled, rejected] = [0, 0, 0];

  /** Resolves on acceptance. */
  const submit = (payments: Payments, messages: readonly InFlightMessage[]) =>
    new Promise<void>((resolve) => {
      book(expected, payments);
      let acceptedAt: number | undefined;
      const accept = () => {
        acceptedAt ??= performance.now();
        resolve();
      };
      const settle = (rejections: number) => {
        const now = performance.now();
        rejected += rejections;
        settled += messages.length;
        for (const { flight, done } of messages) {
          flight.accepted = acceptedAt ?? now;
          flight.final = now;
          flight.settled = now;
          done?.(flight);
        }
        resolve();
      };
      client.submit(payments, accept).then(settle, (error) => onRefused(String(error)));
    });
  const queues = Array.from({ length: client.lanes }, () =>
    createBundleQueue<InFlightMessage>((entries, messages) => submit(fromEntries(entries), messages)),
  );

  return {
    send(message, intended, done) {
      const { body, inBundle } = message;
      const tracked = { flight: trackMessage(message, intended), done };
      sent += 1;
      if (inBundle && queues.length > 0) queues[sent % queues.length]?.(body, tracked);
      else void submit(inBundle ? fromEntries(body) : fromMessage(body), [tracked]);
      return tracked.flight;
    },
    inFlight: () => sent - settled,
    retries: client.retries,
    rejected: () => rejected,
    resolve: () => awaitReplicas(client, expected, catchUpMs),
    close: client.close,
  };
}

function book(ledger: { payments: number; balances: number[] }, { records, stride }: Payments): void {
  const view = viewOf(records);
  for (let at = 0; at < records.length; at += stride) {
    const amount = view.getUint32(at + recordOffset.amount, true);
    ledger.balances[view.getUint32(at + recordOffset.debtor, true)]! -= amount;
    ledger.balances[view.getUint32(at + recordOffset.creditor, true)]! += amount;
    ledger.payments += 1;
  }
}

/** Settles one payment and returns it. Then submits three kinds of invalid payments, alone and in a pair. */
async function probeRules(workload: Workload, client: PeerClient): Promise<Payments> {
  const { body: valid } = createMessageMaker(workload)(1);
  const rejections = (entries: Uint8Array) => client.submit(fromEntries(entries), () => {});
  if ((await rejections(valid)) !== 0) throw new Error("the peer rejected a valid payment");
  const { uetr, reference, amount } = recordOffset;
  for (const [name, newIds, value] of [
    ["a repeated UETR", [reference], 1],
    ["a repeated reference", [uetr], 1],
    ["an overdraft", [uetr, reference], 2 * openingBalance],
  ] as const)
    for (const variants of [[1], [2, 3]]) {
      const entries = variants.map((variant) => {
        const entry = valid.slice();
        for (const id of newIds) entry[id]! ^= variant;
        writeU64(viewOf(entry), amount, value);
        return entry;
      });
      if ((await rejections(Buffer.concat(entries))) !== entries.length) throw new Error(`the peer settled ${name}`);
    }
  return fromEntries(valid);
}

async function awaitReplicas(client: PeerClient, expected: LedgerState, catchUpMs: number): Promise<void> {
  for (const deadline = performance.now() + catchUpMs; ; await delay(200)) {
    const wrong = (await client.readReplicas()).find((replica) => !isDeepStrictEqual(replica, expected));
    if (!wrong) return;
    if (wrong.payments === expected.payments) throw new Error("a replica has wrong balances");
    if (performance.now() >= deadline)
      throw new Error(`a replica has ${wrong.payments} of ${expected.payments} payments`);
  }
}
