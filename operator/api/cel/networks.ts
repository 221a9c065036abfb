/** Networks in CIDR notation, as the Kubernetes CEL library reads them. */
import { z } from "zod";

const isIPv4 = (host: string) => z.regexes.ipv4.test(host);
const isIPv6 = (host: string) => URL.canParse(`http://[${host}]`);

export interface Network {
  readonly address: bigint;
  /** Number of bits after the prefix. */
  readonly hostBits: bigint;
}

/** Undefined for anything but a network such as `192.0.2.0/24`. Kubernetes also refuses IPv4 addresses inside IPv6. */
export function parseNetwork(text: string): Network | undefined {
  const [, host = "", prefix] = /^([0-9a-fA-F.:]+)\/(0|[1-9][0-9]{0,2})$/.exec(text) ?? [];
  if (!isIPv4(host) && !isIPv6(host)) return undefined;
  const hostBits = BigInt((isIPv4(host) ? 32 : 128) - Number(prefix));
  const address = isIPv4(host) ? numberOf(host.split(".").map(Number), 8n) : numberOf(groupsOf(host), 16n);
  return hostBits < 0n || address >> 32n === 0xffffn ? undefined : { address, hostBits };
}

const numberOf = (parts: readonly number[], bits: bigint) =>
  parts.reduce((sum, part) => (sum << bits) + BigInt(part), 0n);

/** The eight groups of an IPv6 address. A URL writes every part of it in hexadecimal. */
function groupsOf(host: string): readonly number[] {
  const halves = new URL(`http://[${host}]`).hostname.slice(1, -1).split("::");
  const [head = [], tail = []] = halves.map((half) => half.split(":").filter(Boolean));
  return [...head, ...Array(8 - head.length - tail.length).fill("0"), ...tail].map((each) => Number.parseInt(each, 16));
}
