/** JSON output of `swarm governance` and `swarm key`. */
import { z } from "zod";
import { transaction } from "../../operator/api/governance-status.ts";
import { text } from "../output/schema-fields.ts";

export const governResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  transaction: text("SHA-256 of the signed transaction, hexadecimal."),
  proposal: text("ID of the proposal; empty for an order."),
  outcome: transaction.shape.outcome.meta({
    description:
      "Answer of the chain. `Recorded`: the proposal needs more approvals. `Superseded`: a later order was executed first. `Pending`: no answer in time.",
  }),
  message: text("Reason, in a sentence; may be empty."),
});
/** JSON output of the commands that submit a governance transaction. */
export type GovernResult = Readonly<z.infer<typeof governResultSchema>>;

export const publicKeyResultSchema = z.object({ publicKey: text("Ed25519 public key, 32 bytes in hexadecimal.") });
/** JSON output of `swarm key public`. */
export type PublicKeyResult = Readonly<z.infer<typeof publicKeyResultSchema>>;

export const keyProofResultSchema = publicKeyResultSchema.extend({
  expiresAt: text("When the proof expires, RFC 3339."),
  proof: text("The proof, for `proofs` in a change, a manifest or terms."),
});
/** JSON output of `swarm key prove`. */
export type KeyProofResult = Readonly<z.infer<typeof keyProofResultSchema>>;

export const filledKeysSchema = z.object({
  keys: z
    .array(
      z.object({
        file: text("File of the private key."),
        publicKey: text("The public key, hexadecimal."),
        result: z.enum(["created", "kept", "elsewhere"]).meta({
          description: "`kept`: the file was there. `elsewhere`: the manifest names a key whose file is not here.",
        }),
      }),
    )
    .meta({ description: "The operator's key, and every key of `spec.genesis`." }),
});
/** JSON output of `swarm key fill`. */
export type FilledKeys = Readonly<z.infer<typeof filledKeysSchema>>;
