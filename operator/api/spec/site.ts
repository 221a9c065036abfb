/** Membership in a chain that several clusters share. */
import { z } from "zod";
import { hex, shortName } from "./schema-field-builders.ts";

/** `spec.site`. */
export const site = z.strictObject({
  chainName: shortName().meta({
    description:
      "Name of the chain, the same at all sites. Validators make their keys for it, so a change before joining needs new volumes.",
  }),
  owner: hex(32, "an ed25519 public key").meta({
    description:
      "Ed25519 or hybrid public key that signs the site's card, hexadecimal. Keep its private key outside the cluster.",
  }),
});
