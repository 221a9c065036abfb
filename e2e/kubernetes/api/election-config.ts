/** Names and timings shared by the election candidates. */
import { namespace } from "../api-clients-fixture.ts";

export const electionConfig = {
  namespace,
  label: "validatorswarm.io/contest",
  object: "contested",
  lease: "contested",
  /** Time between two writes of a leader, ms. */
  everyMs: 20,
  /** A fifth of the operator's own times, so that a handover takes seconds. */
  times: { leaseDurationMs: 3_000, renewDeadlineMs: 2_000, retryMs: 400, stopMs: 500 },
} as const;
