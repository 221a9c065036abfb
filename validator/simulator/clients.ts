/** Simulated banks that submit payments, often repeatedly, and remember what was submitted and acknowledged. */
import { toHex } from "../../protocol/codec/bytes.ts";
import { messageHash, messageHeaderLength, rowLength } from "../../protocol/codec/payment-message.ts";
import { rowName } from "../../protocol/codec/sheet.ts";
import { type MessageOptions, usualLife } from "../driver/testing/messages.ts";
import { living, type Swarm } from "../driver/testing/swarm.ts";
import type { SubmittedMessage } from "./history.ts";
import type { Recorder } from "./recorder.ts";

export interface ClientsOptions {
  readonly swarm: Swarm;
  readonly recorder: Recorder;
  readonly correct: readonly number[];
}

export function createClients({ swarm, recorder, correct }: ClientsOptions) {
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
  function handIn(node: number, message: Uint8Array, content: Uint8Array | undefined, names: readonly string[]): void {
    const alive = living(swarm, node);
    void swarm.nodes[node]?.driver?.services.submit(message, content, "").then((result) => {
      if (!alive() || result.kind !== "accepted" || !correct.includes(node)) return;
      for (const name of names) recorder.note({ kind: "acknowledged", node, message: name });
    });
  }

  /** Records what a message asks for, or the row of a sheet with this name. Repeated ones keep their first deadline. */
  function remember(
    name: string,
    { id, institution = 0, amount = 1, payments = 1, life = usualLife }: MessageOptions,
  ): void {
    if (submitted.has(name)) return;
    const payment = { debtor: institution, creditor: (institution + 1) % 4, amount };
    submitted.set(name, {
      id: `${institution} ${id}`,
      deadline: swarm.world.now() + life,
      payments: Array.from({ length: payments }, () => payment),
    });
  }

  return {
    submitted,
    submit(node: number, options: MessageOptions): string | undefined {
      if (!swarm.nodes[node]?.driver) return undefined;
      const message = messageOf(options);
      const hash = toHex(messageHash(message));
      remember(hash, options);
      // One with a life of its own may expire before a block has it, or share its id with one that is executed first.
      handIn(node, message, swarm.privateOf(options), options.life === undefined ? [hash] : []);
      return hash;
    },
    submitSheet(node: number, rows: readonly MessageOptions[]): void {
      if (!swarm.nodes[node]?.driver) return;
      const sheet = swarm.sheet(rows, rows.map(messageOf));
      const names = rows.map((row, i) => {
        const start = messageHeaderLength + i * rowLength;
        const name = toHex(rowName(sheet.message.subarray(start, start + rowLength)));
        remember(name, row);
        return name;
      });
      handIn(node, sheet.message, sheet.private, names);
    },
  };
}
