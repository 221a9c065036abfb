/**
 * Tracks which votes and proposals are on each node's disk, and records those that a correct member sends earlier. Also
 * indexes which messages of the stored batches have private payloads.
 */
import { parseBatch } from "../../protocol/codec/batch.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hasPrivatePayload } from "../../protocol/codec/private-payload.ts";
import type { Block, Digest, Statement } from "../../protocol/consensus/types.ts";
import { describeStatement } from "../signing/signing-record.ts";
import type { Entry, Store } from "../storage/types.ts";
import type { Recorder } from "./run-history-recorder.ts";
import type { Fact } from "./run-history-types.ts";

type UnsignedStatement = Pick<Statement, "kind" | "epoch" | "view" | "block">;

const proposed = ({ hash, header: { epoch, view } }: Block): UnsignedStatement => ({
  kind: "proposal",
  epoch,
  view,
  block: hash,
});

/** Returns the vote or proposal that an entry of the log makes durable; undefined for other entries. */
function statementOf(entry: Entry): UnsignedStatement | undefined {
  if (entry.kind === "ballot") return entry.ballot;
  return entry.kind === "proposal" ? proposed(entry.proposal.block) : undefined;
}

/** Returns the hashes of those messages of a batch that have private payloads, in hexadecimal. */
export function listPrivateMessages(bytes: Uint8Array): readonly string[] {
  const batch = parseBatch(bytes);
  if (batch.kind === "refused") return [];
  const { messages, hashes } = batch.value;
  return messages.flatMap((message, i) => (hasPrivatePayload(message) ? [toHex(hashes[i] as Uint8Array)] : []));
}

export type DurabilityTracker = ReturnType<typeof createDurabilityTracker>;

export function createDurabilityTracker(recorder: () => Pick<Recorder, "blocks" | "record">) {
  const written = new Map<number, Set<string>>();
  const privates = new Map<Digest, readonly string[]>();
  return {
    /** Returns the hashes of the batch's messages with private payloads; none if no node ever stored it. */
    privatesOf: (batch: Digest): readonly string[] => privates.get(batch) ?? [],
    /** Wraps the volume that a node has just opened. */
    watch(node: number, store: Store): Store {
      const { ballots, proposals } = store.recovered;
      const here = new Set([...ballots, ...proposals.map(({ block }) => proposed(block))].map(describeStatement));
      written.set(node, here);
      const persist = async (entries: readonly Entry[]) => {
        for (const entry of entries) {
          if (entry.kind === "proposal")
            recorder().record({ kind: "made-block", node, block: entry.proposal.block.hash });
          if (entry.kind === "batch" && !privates.has(entry.digest))
            privates.set(entry.digest, listPrivateMessages(entry.bytes));
        }
        await store.persist(entries);
        for (const statement of entries.flatMap((entry) => statementOf(entry) ?? []))
          here.add(describeStatement(statement));
      };
      return Object.create(store, { persist: { value: persist } });
    },
    /** Checks that what a member sends is on its disk. */
    check(fact: Fact): void {
      if (fact.kind !== "sent-vote" && fact.kind !== "sent-proposal") return;
      const block = fact.kind === "sent-proposal" ? recorder().blocks.get(fact.block) : undefined;
      const sent = fact.kind === "sent-vote" ? fact.ballot : block && proposed(block);
      if (!sent || written.get(fact.node)?.has(describeStatement(sent))) return;
      recorder().record({ kind: "not-durable", node: fact.node, statement: describeStatement(sent) });
    },
  };
}
