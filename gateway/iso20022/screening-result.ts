/** A screening service's answer about one subject. `outage`: it gave no valid one. */
export interface ScreeningResult {
  readonly verdict: "clear" | "refuse" | "hold" | "outage";
  readonly listVersion?: string | undefined;
  readonly caseReference?: string | undefined;
  readonly reasonCode?: "RR04" | "MS03" | undefined;
}
