/** Batches that one member of a simulated swarm gives to others, beside those that its driver makes. */
import { type Batch, buildBatch } from "../../../protocol/codec/batch.ts";
import { decodeFetchBatches, encodeBatches } from "../../../protocol/codec/exchange.ts";
import { parseMessage, setSignature } from "../../../protocol/codec/payment-message.ts";
import { encodeGossip } from "../../../protocol/codec/peer.ts";
import { type Digest, seatIndex } from "../../../protocol/consensus/types.ts";
import { referenceOf } from "../mempool/batches.ts";
import type { MessageOptions } from "./messages.ts";
import type { Swarm, SwarmOptions } from "./swarm.ts";

/** Returns a value for `SwarmOptions.port`, with which the member answers requests for the batches that it gives. */
export function createGiver(giver: number) {
  const given = new Map<Digest, Batch>();
  const port: NonNullable<SwarmOptions["port"]> = (node, own) => ({
    ...own,
    onRequest: (handler) =>
      own.onRequest(async (from, protocol, bytes) => {
        const asked = node === giver && protocol === "fetch-batches" ? decodeFetchBatches(bytes) : undefined;
        if (asked?.kind !== "ok") return handler(from, protocol, bytes);
        const found = asked.value.digests.flatMap((digest) => given.get(digest) ?? []);
        return encodeBatches(found.map((batch) => ({ batch: batch.bytes, privates: [] })));
      }),
  });
  function pack(messages: readonly Uint8Array[]): Batch {
    const parsed = messages.map(parseMessage).map((message) => {
      if (message.kind === "refused") throw new Error(message.error.reason);
      return message.value;
    });
    const batch = buildBatch(0, parsed);
    given.set(batch.digest, batch);
    return batch;
  }

  return {
    port,
    /** Makes a batch of these messages, without their private payloads. */
    pack,
    /** Makes batches with one payment each, whose private payloads it gives to nobody. */
    make(
      swarm: Swarm,
      count: number,
      { signed = true, ...of }: Partial<MessageOptions> & { readonly signed?: boolean } = {},
    ): readonly Batch[] {
      return Array.from({ length: count }, (_, i) => {
        const bytes = swarm.message({ id: `given ${i}`, ...of });
        if (!signed) setSignature(bytes, new Uint8Array(64));
        return pack([bytes]);
      });
    },
    announce(swarm: Swarm, batch: Batch): void {
      const announcement = { ...referenceOf(batch, ""), holders: [seatIndex(giver)] };
      swarm.nodes[giver]?.port.broadcast(encodeGossip({ kind: "batch", batch: announcement }));
    },
  };
}

/** Returns the bytes of all batches that a node has stored since its first start. */
export function storedBytes(swarm: Swarm, node: number): number {
  return (swarm.nodes[node]?.events ?? []).reduce(
    (sum, event) => sum + (event.kind === "batch-stored" ? event.bytes : 0),
    0,
  );
}
