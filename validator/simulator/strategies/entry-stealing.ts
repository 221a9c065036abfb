import { buildBatch, parseBatch } from "../../../protocol/codec/batch.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildBundle } from "../../../protocol/codec/payment-bundle.ts";
import { checkMessage, creditBundle, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { decodeBatchPush, decodeFetchBatches, encodeBatches } from "../../../protocol/codec/peer-requests.ts";
import { type Digest, digest } from "../../../protocol/consensus/types.ts";
import type { ByzantineMember, Misbehaviour, Strategy } from "./strategy.ts";

/**
 * Orders the payments of others' bundles first, under its own key or with an invalid signature. Members that believed
 * the results would report these payments as refused.
 */
export const entryStealing: Strategy = { name: "entry-stealing", misbehave };

function misbehave(member: ByzantineMember): Misbehaviour {
  const made = new Map<Digest, Uint8Array>();

  function forged({ header, records }: PaymentMessage): PaymentMessage | undefined {
    const { publicKey, sign } = member.signers.peer;
    const isOwn = member.random() < 0.5;
    const fields = {
      chainId: digest(toHex(header.chainId)),
      zone: header.zone,
      delegate: isOwn ? publicKey : header.messageIdHash,
      signedAt: header.expiry,
      privateRoot: new Uint8Array(32),
    };
    const checked = checkMessage(buildBundle(fields, records, sign));
    return checked.kind === "ok" ? checked.value : undefined;
  }

  function steal(push: Uint8Array): void {
    const pushed = decodeBatchPush(push);
    const batch = pushed.kind === "ok" ? parseBatch(pushed.value.batch) : undefined;
    if (batch?.kind !== "ok" || made.has(batch.value.digest)) return;
    const bundles = batch.value.messages
      .filter(({ header }) => header.kind === creditBundle)
      .flatMap((each) => forged(each) ?? []);
    // Announcements contain zone names, which this strategy does not know.
    if (bundles.length === 0 || batch.value.zone !== 0) return;
    const stolen = buildBatch(0, bundles);
    made.set(stolen.digest, stolen.bytes);
    const { digest: name, payments, bytes } = stolen;
    const holders = [...member.seats];
    member.broadcast({ kind: "batch", batch: { digest: name, payments, bytes: bytes.length, zone: "", holders } });
  }

  return {
    onReply(_, protocol, request, answer) {
      if (protocol === "batch") steal(request);
      const asked = protocol === "fetch-batches" ? decodeFetchBatches(request) : undefined;
      const own = asked?.kind === "ok" ? asked.value.digests.flatMap((each) => made.get(each) ?? []) : [];
      if (own.length > 0) member.attacked();
      return own.length > 0 ? encodeBatches(own.map((batch) => ({ batch, privates: [] }))) : answer;
    },
  };
}
