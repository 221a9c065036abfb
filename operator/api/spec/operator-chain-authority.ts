/**
 * The operator's authority on chain. It is not part of genesis, because keys are replaced during the life of a chain.
 */
import { z } from "zod";
import { hex, objectName } from "./schema-field-builders.ts";

/** `spec.authority`. */
export const authority = z
  .strictObject({
    keySecretName: objectName().optional().meta({
      description:
        "Secret whose `key` is the ed25519 seed with which the operator signs transactions. This key governs validators, never money. Default: `<swarm>-governance`.",
    }),
    seatOwner: hex(32, "an ed25519 public key").optional().meta({
      description:
        "Public key of the institution that owns the operator's seats, hexadecimal. The operator's key is then its delegate: it may rotate and repair the seats, and every other change needs the governance set. If unset, the seats have no owner.",
    }),
  })
  .prefault({});
