/** Says how far a join has come. The chain does not count its ids, so the share and the estimate go by blocks. */

export interface JoinProgress {
  /** The ids of the blocks above `first`, up to `last`, are needed. Those up to `reached` are here. */
  readonly first: number;
  readonly last: number;
  readonly reached: number;
  /** The height at which this attempt began, and its monotonic time, ms. */
  readonly began: { readonly height: number; readonly at: number };
}

/** The first replies say little about the rate, ms. */
const minMeasuredMs = 2_000;

/** Returns a reason for the validator's status. `now` is monotonic, ms. While nothing comes, the estimate grows. */
export function describeJoin({ first, last, reached, began }: JoinProgress, now: number): string {
  if (reached === last) return "catching up: has copied the remembered ids, and installs them";
  const percent = Math.floor((100 * (reached - first)) / (last - first));
  const elapsedMs = now - began.at;
  const isKnown = reached > began.height && elapsedMs >= minMeasuredMs;
  const left = isKnown
    ? `about ${describeDuration((elapsedMs * (last - reached)) / (reached - began.height))} left`
    : "the time left is not known yet";
  return `catching up: has copied the remembered ids of ${percent} % of the blocks, ${left}`;
}

function describeDuration(milliseconds: number): string {
  const seconds = Math.ceil(milliseconds / 1_000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} minutes` : `${Math.round(seconds / 3_600)} hours`;
}
