/** Writes an analysis's findings for a status. */
import type { Finding } from "../analysis/promote-or-abort-verdict.ts";

export const serializeFindings = (findings: readonly Finding[]): Finding[] =>
  findings.map(({ changedValue, othersValue, excess, t, p, ...finding }) => ({
    ...finding,
    changedValue: rounded(changedValue),
    othersValue: rounded(othersValue),
    excess: rounded(excess),
    t: rounded(t),
    p: rounded(p),
  }));

/** Rounds to six significant digits; 0 when the number is not finite. */
const rounded = (value: number) => (Number.isFinite(value) ? Number(value.toPrecision(6)) : 0);
