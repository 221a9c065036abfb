/** What members sign, and the hash chain of a group's cycles. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Cycle, fieldToHex, lastCycle, type NettingGroup, type SettledCycle } from "./group.ts";
import type { NettedCycle } from "./journal.ts";

type GroupId = Pick<NettingGroup, "name" | "openedAt">;

const digestOf = (kind: string, ...fields: readonly unknown[]): Uint8Array =>
  sha256(utf8ToBytes(JSON.stringify([`validator-swarm/v1/netting-${kind}`, ...fields])));

interface SignedHead {
  /** Its index. */
  readonly member: number;
  readonly generation: number;
  readonly head: bigint;
  /** Its `paidTotal` once this head has settled. So it fixes `paid` for any cycle that ends there. */
  readonly paidTotal: number | undefined;
  /** Block time, ms. */
  readonly expiresAt: number;
}

/** Returns the 32 bytes by which a member authorizes its journal up to `head`. */
export const headDigest = (chainId: string, { name, openedAt }: GroupId, signed: SignedHead): Uint8Array =>
  digestOf(
    "head",
    chainId,
    name,
    openedAt,
    signed.member,
    signed.generation,
    fieldToHex(signed.head),
    signed.paidTotal ?? null,
    signed.expiresAt,
  );

const fieldsOf = ({ group, currency, cycle, previous, root, sharesRoot, positions }: Cycle) => [
  group,
  currency,
  cycle,
  previous ? [previous.digest, previous.height] : null,
  root,
  sharesRoot ?? null,
  positions.map(({ bic, generation, head, net }) => [bic, generation, head, net]),
  positions.map(({ paid }) => paid ?? null),
];

/** Returns the 32 bytes by which a member co-signs a cycle. `expiresAt`: block time, ms. */
export const cycleDigest = (chainId: string, { openedAt }: GroupId, cycle: Cycle, expiresAt: number): Uint8Array =>
  digestOf("cycle", chainId, openedAt, fieldsOf(cycle), expiresAt);

/** Returns the `previous.digest` of the next cycle, by which a cycle from an untrusted source is verified. */
export const settledCycleDigest = (cycle: SettledCycle): string =>
  bytesToHex(digestOf("settled", fieldsOf(cycle), cycle.height, cycle.time, cycle.proven));

/** Returns the group's next cycle with this result, which has a head, a net and a sum paid for each member. */
export function nextCycle(
  group: NettingGroup,
  { root, sharesRoot, heads, nets, paid }: Omit<NettedCycle, "inclusionOf"> & Pick<Cycle, "sharesRoot">,
): Cycle {
  const last = group.cycles.at(-1);
  return {
    group: group.name,
    currency: group.currency,
    cycle: lastCycle(group) + 1,
    ...(last && { previous: { digest: settledCycleDigest(last), height: last.height } }),
    root: fieldToHex(root),
    ...(sharesRoot && { sharesRoot }),
    positions: group.members.map(({ bic, generation, head: settled, paidTotal }, i) => {
      const head = fieldToHex(heads[i]!);
      const pays = head !== settled;
      const revealed = pays && paidTotal !== undefined && { paid: Number(paid[i]) };
      return { bic, generation: pays ? generation : 0, head, net: Number(nets[i]), ...revealed };
    }),
  };
}
