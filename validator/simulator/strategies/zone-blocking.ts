import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import type { BatchReference } from "../../../protocol/consensus/types.ts";
import { seatsInZone } from "../../../protocol/consensus/voting-power.ts";
import { signAttestation } from "../../../protocol/crypto/zone-certificate.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/**
 * Keeps a zone that needs it from signing: it sends no finalize vote, and no genuine attestation. Its own blocks name the
 * zone's batches with a certificate that it signed alone, for itself or for the whole zone, or with none.
 */
export const zoneBlocking: Strategy = {
  name: "zone-blocking",
  misbehave(member) {
    const { config, seat } = member;
    function forge({ certificate: _, ...batch }: BatchReference): BatchReference {
      if (batch.zone === "" || member.random() < 1 / 3) return batch;
      const signers = member.random() < 0.5 ? [seat] : seatsInZone(config, batch.zone);
      const own = signAttestation(member.signers.peer, config.chainId, batch.digest);
      return { ...batch, certificate: { signers, signature: concat(...signers.map(() => own)) } };
    }
    const onSend = substituteProposals(member, (proposal) => {
      const { batches } = proposal.block.body;
      if (batches.every(({ zone }) => zone === "")) return undefined;
      return alterProposal(member, proposal, {}, { batches: batches.map(forge) });
    });
    return {
      onSend(message, bytes) {
        if (message.kind === "vote" && message.vote.kind === "finalize") return;
        if (message.kind === "certified")
          return member.broadcast({ ...message, certificate: { signers: [seat], signature: new Uint8Array(64) } });
        if (message.kind !== "attestations") return onSend(message, bytes);
        const attestations = message.attestations.map((each) => ({ ...each, signature: each.signature.toReversed() }));
        if (member.random() < 0.3) member.broadcast({ ...message, attestations });
      },
    };
  },
};
