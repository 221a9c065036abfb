/** Batches that one member of a simulated swarm injects, in addition to those that its driver builds. */
import { type Batch, buildBatch } from "../../../protocol/codec/batch.ts";
import { encodeGossip } from "../../../protocol/codec/gossip.ts";
import { parseMessage, withSignature } from "../../../protocol/codec/payment-message.ts";
import { decodeFetchBatches, encodeBatches } from "../../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { type Digest, seatIndex } from "../../../protocol/consensus/types.ts";
import { referenceOf } from "../mempool/batches/store.ts";
import type { MessageOptions } from "./payment-messages.ts";
import type { Swarm, SwarmOptions } from "./swarm.ts";

/** Returns a value for `SwarmOptions.port`, with which the member answers requests for the batches that it gives. */
export function createBatchInjector(sender: number) {
  let served = 0;
  const injected = new Map<Digest, Batch>();
  const port: NonNullable<SwarmOptions["port"]> = (node, own) => ({
    ...own,
    onRequest: (handler) =>
      own.onRequest(async (from, protocol, bytes) => {
        const request = node === sender && protocol === "fetch-batches" ? decodeFetchBatches(bytes) : undefined;
        if (request?.kind !== "ok") return handler(from, protocol, bytes);
        const found = request.value.digests.flatMap((digest) => injected.get(digest) ?? []);
        served += found.length;
        return encodeBatches(found.map((batch) => ({ batch: batch.bytes, privates: [] })));
      }),
  });
  function pack(messages: readonly Uint8Array[]): Batch {
    const parsed = messages.map(parseMessage).map(unwrap);
    const batch = buildBatch(0, parsed);
    injected.set(batch.digest, batch);
    return batch;
  }

  return {
    port,
    /** Returns how many of its batches were fetched. */
    served: () => served,
    /** Makes a batch of these messages, without their private payloads. */
    pack,
    /** Builds batches with one payment each, and withholds their private payloads. */
    make(
      swarm: Swarm,
      count: number,
      { signed = true, ...of }: Partial<MessageOptions> & { readonly signed?: boolean } = {},
    ): readonly Batch[] {
      return Array.from({ length: count }, (_, i) => {
        const bytes = swarm.message({ id: `given ${i}`, ...of });
        if (!signed) withSignature(bytes, new Uint8Array(64));
        return pack([bytes]);
      });
    },
    announce(swarm: Swarm, batch: Batch): void {
      const announcement = { ...referenceOf(batch, ""), holders: [seatIndex(sender)] };
      swarm.nodes[sender]?.port.broadcast(encodeGossip({ kind: "batch", batch: announcement }));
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
