import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { decodeBatchPush, encodeBatchPush } from "../../../protocol/codec/peer-requests.ts";
import type { BatchReference } from "../../../protocol/consensus/types.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/**
 * Pushes its batches to few members, or to all without their private payloads; refuses all fetches, announces false
 * holders, and proposes batches that do not exist.
 */
export const payloadWithholding: Strategy = {
  name: "payload-withholding",
  misbehave(member) {
    let made = 0;
    function inventedBatch(): BatchReference {
      const name = sha256(new TextEncoder().encode(`${member.seat} ${made++} ${member.random()}`));
      return { digest: digest(toHex(name)), payments: 3, bytes: 500, zone: "" };
    }

    const onSend = substituteProposals(member, (proposal) => {
      if (member.random() < 0.5) return undefined;
      const batch = inventedBatch();
      member.broadcast({ kind: "batch", batch: { ...batch, holders: [...member.seats] } });
      return alterProposal(member, proposal, {}, { batches: [...proposal.block.body.batches, batch] });
    });

    return {
      onSend(message, bytes) {
        // Batches that it really has are not announced.
        if (message.kind !== "batch") onSend(message, bytes);
      },
      onRequest(_, protocol, bytes) {
        if (protocol !== "batch") return undefined;
        const bare = withoutPrivates(bytes);
        if (bare) return bare;
        if (member.random() < 0.3) return undefined;
        member.attacked();
        // The member's own driver sees a successful push.
        return { kind: "ok", bytes: new Uint8Array(0) };
      },
      refuse: (_, protocol) => (protocol === "fetch-batches" ? "no" : undefined),
    };
  },
};

/** Returns the push without private payloads if its batch is one of those withheld, which is every second one. */
function withoutPrivates(bytes: Uint8Array): Uint8Array | undefined {
  const push = decodeBatchPush(bytes);
  if (push.kind === "refused" || (sha256(push.value.batch)[0] ?? 0) % 2 === 0) return undefined;
  return encodeBatchPush({ batch: push.value.batch, privates: [] });
}
