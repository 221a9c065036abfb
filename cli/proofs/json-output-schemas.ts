/** JSON output of the commands that fetch and verify proofs, anchors, chains and archives. */
import { z } from "zod";
import { count, flag, text } from "../output/schema-fields.ts";

const paymentId = text("Stands in for the UETR of a payment that has none of its own.").optional();

export const proofResultSchema = z.object({
  uetr: text("The payment's UETR; absent if it has none, or a netted payment's proof was refreshed.").optional(),
  paymentId,
  file: text("File with the proof."),
  bytes: count("Size of the proof."),
});
/** JSON output of `swarm proof fetch`. */
export type ProofResult = Readonly<z.infer<typeof proofResultSchema>>;

export const verifyResultSchema = z.object({
  valid: flag("Whether the proof is valid under the trust anchor."),
  reason: text("Why the proof is not valid; absent if it is.").optional(),
  undecided: z
    .enum(["anchor-expired", "signers-not-trusted", "ahead-of-clock"])
    .optional()
    .meta({ description: "Present if the proof may be genuine, but cannot be verified with this anchor and clock." }),
  chainId: text("ID of the trust anchor's chain, hexadecimal."),
  uetr: text(
    "UETR of the payment, or of a return's original; like all below, absent if the proof is not valid.",
  ).optional(),
  paymentId,
  type: text("The message, such as `pacs.009`.").optional(),
  from: text("BIC of the institution that sent the payment and was debited.").optional(),
  to: text("BIC of the institution that was credited.").optional(),
  amount: text("Decimal.").optional(),
  currency: text("ISO 4217.").optional(),
  height: count("Height of the block that settled the payment.").optional(),
  time: text("Time of that block.").optional(),
  steps: z
    .array(z.object({ name: text("What was checked."), detail: text("What was found.") }))
    .readonly()
    .optional()
    .meta({ description: "Checks, in order." }),
});
/** JSON output of `swarm proof verify`. */
export type VerifyResult = Readonly<z.infer<typeof verifyResultSchema>>;

export const anchorOutputSchema = z.object({
  chainName: text("Name of the chain."),
  chainId: text("ID of the chain, hexadecimal."),
  epoch: count("Epoch of the trusted validator set."),
  height: count("Height of the newest block known to be of that set."),
  time: text("Time of that block."),
  expires: text("End of the trusting period."),
  expired: flag("Whether the trusting period has ended by this machine's clock."),
  fingerprint: text("Digest of the set's keys and powers, to compare with other members', hexadecimal."),
  seats: z.array(z.string()).readonly().meta({ description: "Seats of the set." }),
});
/** JSON output of the `swarm proof anchor` commands. */
export type AnchorOutput = Readonly<z.infer<typeof anchorOutputSchema>>;

export const archiveResultSchema = z.object({
  from: count("First archived height."),
  height: count("Last archived height."),
  payments: count("Settled payments in the blocks that verified."),
  signer: z.string().meta({ description: "Public key that signed the newest head." }),
  missingPayloads: count("Payments whose details no validator has supplied."),
  missing: z
    .array(z.object({ height: count("Its block."), position: count("Its position there, from 0.") }))
    .readonly()
    .meta({ description: "The first 1,000 of them." }),
  unchecked: z.array(z.string()).readonly().meta({ description: "What could not be checked without validators." }),
  faults: z
    .array(z.string())
    .readonly()
    .meta({ description: "One sentence for each fault; empty if the archive is valid." }),
});

const side = z.object({
  block: text("Hash of the block, hexadecimal."),
  epoch: count("Epoch of the block."),
  view: count("View in which the block was proposed."),
  time: text("Time of the block."),
  stateRoot: text("State root in the block's header, hexadecimal."),
  rootHeight: count("Height of the block whose state this is."),
  holders: z.array(z.string()).readonly().meta({ description: "Validators and checkpoints that hold the block." }),
  signers: z.array(z.string()).readonly().meta({ description: "Seats that signed the block's certificate." }),
  proof: z
    .object({
      headers: z
        .array(z.string())
        .meta({ description: "Block headers, up to the one that the certificate finalizes." }),
      finalization: text("The certificate."),
      handovers: z
        .array(z.string())
        .meta({ description: "Changes of the validator set, from genesis to the set that signed." }),
    })
    .meta({ description: "Proof that the block is final, hexadecimal (docs/reference/formats.md, Final block)." }),
});
export const chainResultSchema = z.object({
  verdict: z.enum(["one-chain", "forked", "unknown"]).meta({
    description: "`unknown`: no two of them show a final block of the same height.",
  }),
  height: count("Height up to which the blocks are the same; in a fork, height of the first blocks that differ."),
  holders: z.array(z.string()).readonly().meta({ description: "Validators and checkpoints that were compared." }),
  uncounted: z
    .array(
      z.object({
        name: text("Name of the validator or checkpoint."),
        reason: text("Reason, as the rest of a sentence."),
      }),
    )
    .readonly()
    .meta({ description: "Validators and checkpoints that showed no block, or none with a valid proof." }),
  fork: z
    .object({
      first: flag("False if the chains may have differed before, in blocks that are no longer kept."),
      sides: z.array(side).readonly().meta({ description: "The blocks that differ, two or more." }),
      signedBoth: z
        .object({
          seats: z
            .array(z.string())
            .readonly()
            .meta({ description: "Seats that signed the first two of these blocks." }),
          power: count("Voting power of these seats."),
          fault: count("F: maximum voting power that may fail."),
          proven: flag("Whether each of them signed two blocks of the same view, which proves that it is faulty."),
        })
        .meta({ description: "Seats that signed both certificates." }),
    })
    .optional()
    .meta({ description: "The fork; absent if there is none." }),
});
/** JSON output of `swarm chain verify`. */
export type ChainResult = Readonly<z.infer<typeof chainResultSchema>>;
