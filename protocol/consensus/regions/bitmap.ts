/** Names any of an epoch's required regions in the 32 bytes that other ballots use for a block's hash. */
import { type Digest, digest, type EpochConfig } from "../types.ts";

type Config = Pick<EpochConfig, "coverage">;

/** A required region has a seat, so there are at most 256. */
const requiredOf = ({ coverage }: Config) => Object.keys(coverage.requiredRegions).sort().slice(0, 256);

/** Returns a big-endian number in which bit i stands for the i-th required region by name. */
export function regionBitmap(config: Config, regions: readonly string[]): Digest {
  const bits = requiredOf(config).reduce(
    (sum, name, i) => (regions.includes(name) ? sum | (1n << BigInt(i)) : sum),
    0n,
  );
  return digest(bits.toString(16).padStart(64, "0"));
}

/** Returns the regions of a bitmap, sorted; none if it has a bit beyond the required regions. */
export function regionsIn(config: Config, bitmap: Digest): readonly string[] {
  const required = requiredOf(config);
  const bits = BigInt(`0x${bitmap}`);
  return bits >> BigInt(required.length) > 0n ? [] : required.filter((_, i) => ((bits >> BigInt(i)) & 1n) === 1n);
}

export function namesSeveral(bitmap: Digest): boolean {
  const bits = BigInt(`0x${bitmap}`);
  return (bits & (bits - 1n)) > 0n;
}
