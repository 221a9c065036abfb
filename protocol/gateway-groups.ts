/**
 * How a certificate names a group of gateways and its banks (docs/concepts/trust.md). Servers learn both from the
 * certificate alone, so a new group restarts no validator, at this site or at another.
 */

/** Returns the `OU` that a group's subject has after the first part of the gateways' own. */
export const groupUnit = (group: string): string => `group-${group}`;

/** Returns the DNS name by which a group's certificate names a bank. No such host can exist (RFC 2606). */
export const bankName = (bic: string): string => `${bic.toLowerCase()}.bank.invalid`;

export interface GatewayGroup {
  readonly name: string;
  /** The subject without the group, which must be that of gateways for the certificate to count. */
  readonly gateways: string;
  readonly bics: ReadonlySet<string>;
}

/** `subject`: as in RFC 4514. `altNames`: as Node's `X509Certificate` lists them. Undefined: it names no group. */
export function readGroup(subject: string, altNames = ""): GatewayGroup | undefined {
  const [, first, name, rest = ""] = /^([^,\\]+),OU=group-([a-z0-9-]+)(,.+)?$/.exec(subject) ?? [];
  if (name === undefined) return undefined;
  const bics = altNames.split(", ").flatMap((each) => /^DNS:([a-z0-9]+)\.bank\.invalid$/.exec(each)?.[1] ?? []);
  return { name, gateways: `${first}${rest}`, bics: new Set(bics.map((bic) => bic.toUpperCase())) };
}
