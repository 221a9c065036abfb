/** The access with which a bank begins. Its card is checked in full, since rules in so many lists would exceed the CRD's budget. */
import { z } from "zod";
import {
  accessName,
  bankRoles,
  fingerprint,
  maxAuthorities,
  maxPrincipals,
} from "../../../protocol/ledger/state/institutions/access.ts";
import { anyText } from "./schema-field-builders.ts";

const listOf = <Item extends z.ZodType>(item: Item, maxItems: number, description: string) =>
  z.array(item).max(maxItems).meta({ "x-kubernetes-list-type": "atomic", description });

const authority = z.strictObject({
  name: accessName.max(63).meta({ description: "Name by which `revoke-access` removes it." }),
  certificate: anyText(4_096).meta({ description: "Certificate of the authority that signs the clients' own, PEM." }),
});

const principal = z.strictObject({
  name: accessName.max(63).meta({
    description: "Name in records and logs. It is public and permanent, so give a person a staff number.",
  }),
  roles: listOf(z.enum(bankRoles), bankRoles.length, "What it may do (docs/integration/gateway.md#roles)."),
  subjects: listOf(
    anyText(256),
    4,
    "Subjects of its certificates from one of `authorities`, in the form of RFC 4514: `CN=payments,O=Example Bank,C=DE`.",
  ).optional(),
  keys: listOf(
    fingerprint.max(64),
    4,
    "SHA-256 hashes of the public keys (DER) of its self-signed certificates, hexadecimal.",
  ).optional(),
});

/** `spec.genesis.institutions[].access`. */
export const access = z
  .strictObject({
    authorities: listOf(authority, maxAuthorities, "The institution's certificate authorities.").optional(),
    principals: listOf(principal, maxPrincipals, "The institution's systems and people.").optional(),
  })
  .optional()
  .meta({
    description:
      "Who acts for the institution at first. Later only the institution or governance changes that (docs/operations/controls.md). Default: nobody or, with `trialKeys`, the trial client.",
  });
