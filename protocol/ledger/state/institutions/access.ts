/**
 * A bank's access: the systems and people that act for it at gateways, and the authorities that vouch for them
 * (docs/concepts/keys.md). The ledger only keeps these texts. Gateways read the certificates.
 */

import { z } from "zod";

/** What a system or person may do for its bank. */
export const bankRoles = ["read", "pay", "enter", "approve", "screen"] as const;
export type BankRole = (typeof bankRoles)[number];

export const maxAuthorities = 4;
export const maxPrincipals = 256;
export const maxRevokedSerials = 32;
/** Size of one bank's access in canonical JSON, bytes. It fits into one transaction, and one page for a shard. */
export const maxAccessBytes = 32 * 1024;

export const isDistinct = (values: readonly unknown[]): boolean => new Set(values).size === values.length;

export const accessName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/, "must be up to 63 letters, digits, dots, hyphens and underscores");

export const pemCertificate = z
  .string()
  .max(4_096)
  .regex(
    /^-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*$/,
    "must be one certificate in PEM",
  );

/** A SHA-256 hash. */
export const fingerprint = z.string().regex(/^[0-9a-f]{64}$/, "must be a SHA-256 hash in lower-case hexadecimal");

export const bankUrl = z
  .string()
  .regex(/^https?:\/\/[!"$-?A-~]{1,248}$/, "must be an http or https URL without credentials");

/** A certificate authority that issues the bank's client certificates itself, with no intermediate below it. */
export const authoritySchema = z.strictObject({
  name: accessName,
  certificate: pemCertificate,
  /** Addresses that each serve its complete revocation list. Required once the bank has named any list. */
  revocationLists: z.array(bankUrl).max(3).refine(isDistinct, "names an address twice").optional(),
});

/** Serial numbers of certificates, as `openssl x509 -serial` prints them. */
export const serialNumbers = z
  .array(z.string().regex(/^[0-9A-F]{1,40}$/, "must be a serial number in upper-case hexadecimal"))
  .max(maxRevokedSerials);

const principalFields = z.strictObject({
  /** Stands in records and logs. It is public and permanent, so a person's is a staff number. */
  name: accessName,
  roles: z.array(z.enum(bankRoles)).min(1).refine(isDistinct, "names a role twice"),
  /** Subjects (RFC 4514) of its certificates from one of the bank's authorities. */
  subjects: z
    .array(
      z
        .string()
        .max(256)
        .regex(/^[^=]+=./, "must be a subject such as CN=payments,O=Example Bank"),
    )
    .max(4)
    .optional(),
  /** Names of the only authorities that may issue those. Absent: any of the bank's. */
  authorities: z.array(accessName).min(1).max(maxAuthorities).optional(),
  /** Hashes of the public keys (SubjectPublicKeyInfo, DER) of its self-signed certificates. */
  keys: z.array(fingerprint).max(4).optional(),
  /** Certificates with one of its subjects that no longer count. A grant that leaves this out keeps the list. */
  revokedSerials: serialNumbers.optional(),
});

/** A system or a person. A person with several certificates is one principal, and so cannot be their own second person. */
export const principalSchema = principalFields
  .refine(({ subjects = [], keys = [] }) => subjects.length + keys.length > 0, "needs `subjects` or `keys`")
  .refine(
    ({ roles }) => !roles.includes("pay") || roles.every((role) => role === "pay" || role === "read"),
    "a system with the role pay needs no approval, so it cannot also have a person's role",
  );

/** As a genesis document or an action gives it. */
export const accessSchema = z.strictObject({
  authorities: z.array(authoritySchema).max(maxAuthorities).optional(),
  principals: z.array(principalSchema).max(maxPrincipals).optional(),
});

/** Marks what the bank's own key has granted. It ends when that key is revoked, because a thief may have granted it. */
const selfGranted = z.literal(true).optional();

/**
 * Block time at which an order has added the principal, or has last ended one of its certificates, ms since the Unix
 * epoch. What it has entered or released under another value may be a thief's.
 */
const since = z.int().nonnegative().optional();

/** As the chain keeps it. */
export const accessStateSchema = z.strictObject({
  authorities: z.array(authoritySchema.extend({ selfGranted })).max(maxAuthorities).optional(),
  principals: z.array(principalFields.extend({ selfGranted, since })).max(maxPrincipals).optional(),
  /** Remembers that an authority had a revocation list, also after that authority and its addresses have gone. */
  hadLists: z.literal(true).optional(),
});

export type Access = z.output<typeof accessStateSchema>;
export type Authority = NonNullable<Access["authorities"]>[number];
export type Principal = NonNullable<Access["principals"]>[number];

/** Returns the subjects and key hashes by which a principal is recognised. A hash has no `=`, so the two never clash. */
export const credentialsOf = ({ subjects = [], keys = [] }: Principal): readonly string[] => [...subjects, ...keys];

/** Returns the authorities that may issue a principal's certificates. */
export const issuersOf = ({ authorities = [] }: Access, principal: Principal) =>
  authorities.filter(({ name }) => principal.authorities?.includes(name) ?? true);

/** Returns whether the bank names a revocation list, or ever has. */
export const usesLists = ({ hadLists, authorities = [] }: Access = {}): boolean =>
  hadLists ?? authorities.some(({ revocationLists = [] }) => revocationLists.length > 0);

/** Returns whether any certificate can count for the bank. */
export const hasCallers = (access: Access = {}): boolean =>
  (access.principals ?? []).some(
    (each) => Boolean(each.keys?.length) || (Boolean(each.subjects?.length) && issuersOf(access, each).length > 0),
  );

/** A revocation may add `since`, and must not fill the access. */
const withoutSince = (name: string, value: unknown) => (name === "since" ? undefined : value);

/** Returns why one bank cannot have this access; "" if it can. */
export function checkAccess(access: Access): string {
  const { authorities = [], principals = [] } = access;
  if (authorities.length > maxAuthorities) return `a bank has at most ${maxAuthorities} authorities`;
  if (principals.length > maxPrincipals) return `a bank has at most ${maxPrincipals} systems and people`;
  if (new TextEncoder().encode(JSON.stringify(access, withoutSince)).length > maxAccessBytes)
    return `a bank's access takes at most ${maxAccessBytes / 1024} KiB`;
  if (!isDistinct([...authorities, ...principals].map(({ name }) => name)))
    return "two of its authorities, systems and people have the same name";
  // One certificate under two names could enter a payment and approve it.
  return isDistinct(principals.flatMap(credentialsOf)) ? "" : "a subject or key is named twice";
}
