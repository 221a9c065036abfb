import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Fills every block that it proposes with batches that do not exist. */
export const indexFilling: Strategy = {
  name: "index-filling",
  misbehave(member) {
    let made = 0;
    const invented = () => {
      const name = digest(toHex(sha256(new TextEncoder().encode(`${member.seat} ${made++} ${member.random()}`))));
      return { digest: name, payments: 1, bytes: 500, zone: "" };
    };
    return {
      onSend: substituteProposals(member, (proposal) =>
        proposal.block.header.closing
          ? undefined
          : alterProposal(member, proposal, {}, { batches: Array.from({ length: 256 }, invented) }),
      ),
    };
  },
};
