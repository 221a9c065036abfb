/**
 * The operator's authority on chain. It is not part of genesis, because keys are replaced during the life of a chain.
 */
import { z } from "zod";
import { objectName } from "./schema-field-builders.ts";

/** `spec.authority`. */
export const authority = z
  .strictObject({
    keySecretName: objectName().optional().meta({
      description:
        "Secret whose `key` is the ed25519 seed with which the operator signs transactions. This key governs validators, never money. Default: `<swarm>-governance`.",
    }),
  })
  .prefault({});
