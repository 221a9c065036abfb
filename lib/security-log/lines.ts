/** What the security log records (docs/operations/security-log.md). No field may hold customers' data. */

/** Who calls. All but `bank` and `principal` is the client's own word, unless one of those is present. */
export interface Who {
  /** BIC. */
  readonly bank?: string | undefined;
  /** The name under which the certificate is registered. Absent for a stranger. */
  readonly principal?: string | undefined;
  readonly subject?: string | undefined;
  readonly serial?: string | undefined;
  /** SHA-256 of the certificate, hexadecimal. */
  readonly fingerprint?: string | undefined;
  readonly address?: string | undefined;
}

export interface Act {
  /** `submitted`: the line lists ids. */
  readonly outcome: "refused" | "answered" | "submitted";
  /** A route's pattern or a method's name, and never a request's path. */
  readonly operation?: string | undefined;
  readonly status?: number | string | undefined;
  readonly reason?: string | undefined;
}

export interface SecurityLine extends Who, Act {
  /** Requests that the line stands for. No request is counted in two lines with the same outcome. */
  readonly count: number;
  /** The time of the first of them, ms since the Unix epoch. */
  readonly since: number;
  /** The ledger's ids of what was submitted, hexadecimal. */
  readonly ids?: readonly string[] | undefined;
  /** Present if fields are left out, because their party had used up its lines. */
  readonly summary?: true | undefined;
}

/** A caller, prepared once for all requests of its connection. */
export interface Source {
  readonly who: Who;
  /** Whose lines its requests use up: its principal's or, for a stranger, its address's. */
  readonly party: string;
  readonly key: string;
}

const maxTextLength = 256;

/** Cuts a text that a client may have chosen. The result is a copy, which keeps no longer text in memory. */
export const bounded = (text: string | undefined): string | undefined =>
  text !== undefined && text.length > maxTextLength ? structuredClone(text.slice(0, maxTextLength)) : text;

export function sourceOf({ bank, principal, subject, serial, fingerprint, address }: Who): Source {
  const who = {
    bank,
    principal: bounded(principal),
    subject: bounded(subject),
    serial: bounded(serial),
    fingerprint,
    // A socket that listens on both families shows an IPv4 address with this prefix.
    address: address?.replace(/^::ffff:(?=\d+\.)/, ""),
  };
  const party = principal === undefined ? networkOf(who.address ?? "") : `${bank ?? ""} ${who.principal}`;
  return { who, party, key: `${party} ${fingerprint ?? who.subject} ${who.address}` };
}

/** One IPv6 host usually has a whole /64 to choose from. */
function networkOf(address: string): string {
  if (!address.includes(":")) return address;
  const [before = [], after = []] = address.split("::").map((part) => part.split(":").filter(Boolean));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => "0");
  return `${[...before, ...zeros, ...after].slice(0, 4).join(":")}::/64`;
}
