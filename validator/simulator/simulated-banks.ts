/** Simulated banks that submit payments, often repeatedly, and remember what was submitted and acknowledged. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { entryLength, messageHash, messageHeaderLength, parseMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { defaultLifetimeMs, type MessageOptions } from "../driver/testing/payment-messages.ts";
import { type Swarm, watchProcess } from "../driver/testing/swarm.ts";
import type { Recorder } from "./run-history-recorder.ts";
import type { SubmittedMessage } from "./run-history-types.ts";

export interface ClientsOptions {
  readonly swarm: Swarm;
  readonly recorder: Recorder;
  readonly correct: readonly number[];
  /**
   * A faulty member can keep the residency zone from signing. Its messages may then wait for ever, even those that were
   * accepted while that member had lost its power.
   */
  readonly isZoneBlocked: boolean;
}

export function createClients({ swarm, recorder, correct, isZoneBlocked }: ClientsOptions) {
  const made = new Map<string, Uint8Array>();
  const submitted = new Map<string, SubmittedMessage>();

  /** Returns the same bytes for the same options, as a client that retries sends them. */
  function messageOf(options: MessageOptions): Uint8Array {
    const name = `${options.institution ?? 0} ${options.id} ${options.amount}`;
    const message = made.get(name) ?? swarm.message(options);
    made.set(name, message);
    return message;
  }

  /** Submits at a running member. If it is accepted, the messages with these names count as acknowledged. */
  function submitTo(
    node: number,
    message: Uint8Array,
    content: Uint8Array | undefined,
    names: readonly string[],
  ): void {
    const alive = watchProcess(swarm, node);
    void swarm.nodes[node]?.driver?.services.submit(message, content, "").then((result) => {
      if (!alive() || result.kind !== "accepted" || !correct.includes(node)) return;
      if (isZoneBlocked && unwrap(parseMessage(message)).header.zone !== 0) return;
      for (const name of names) recorder.record({ kind: "acknowledged", node, message: name });
    });
  }

  /** Records the payments of a message or bundle entry by hash. Repeated ones keep their first deadline. */
  function recordSubmission(
    name: string,
    {
      id,
      institution = 0,
      debtor = institution,
      creditor = (institution + 1) % 4,
      amount = 1,
      payments = 1,
      life = defaultLifetimeMs,
      uetrsOf = id,
      referencesOf = id,
    }: MessageOptions,
  ): void {
    if (submitted.has(name)) return;
    const payment = { debtor, creditor, amount };
    submitted.set(name, {
      id: `${institution} ${id}`,
      deadline: swarm.world.now() + life,
      payments: Array.from({ length: payments }, (_, i) => ({
        ...payment,
        keys: [`UETR ${institution} ${uetrsOf} ${i}`, `reference ${institution} ${referencesOf} ${i}`],
      })),
    });
  }

  return {
    submitted,
    submit(node: number, options: MessageOptions): string | undefined {
      if (!swarm.nodes[node]?.driver) return undefined;
      const message = messageOf(options);
      const hash = toHex(messageHash(message));
      recordSubmission(hash, options);
      // One with a life of its own may expire before a block has it, or share its id with one that is executed first.
      submitTo(node, message, swarm.privateOf(options), options.life === undefined ? [hash] : []);
      return hash;
    },
    submitBundle(node: number, entries: readonly MessageOptions[]): void {
      if (!swarm.nodes[node]?.driver) return;
      const bundle = swarm.bundle(entries, entries.map(messageOf));
      const names = entries.map((entry, i) => {
        const start = messageHeaderLength + i * entryLength;
        const name = toHex(hashEntry(bundle.message.subarray(start, start + entryLength)));
        recordSubmission(name, entry);
        return name;
      });
      // Another delegate may be revoked before a block has the bundle.
      submitTo(node, bundle.message, bundle.private, entries[0]?.delegate ? [] : names);
    },
  };
}
