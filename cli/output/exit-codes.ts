/** Exit codes of `swarm`. */
export const exitCodes = {
  ok: 0,
  /** The command worked, and the answer is bad: e.g. a seat does not vote, or a payment was rejected. */
  failed: 1,
  usage: 2,
  notFound: 3,
  /** Prevented by another manager's field, a missing permission or a rule. */
  refused: 4,
  timeout: 5,
  unreachable: 6,
  inconclusive: 7,
} as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** The codes and meanings that `--help` and the documentation show. */
export const exitMeanings: readonly (readonly [ExitCode, string])[] = [
  [exitCodes.ok, "success: every seat votes, the payment settled, the proof is valid, or the chain has not forked"],
  [
    exitCodes.failed,
    "failure: a seat does not vote, a payment was rejected, a proof is not valid, the chain has forked, or a swarm lacks something",
  ],
  [exitCodes.usage, "wrong arguments, an unreadable file, or an invalid manifest"],
  [exitCodes.notFound, "no such swarm, seat, pod or payment"],
  [
    exitCodes.refused,
    "refused: a conflict with another manager, a missing permission, a rule that forbids it, no rollout to change, or a trust anchor that cannot decide",
  ],
  [exitCodes.timeout, "timeout, or a payment is queued or scheduled; the change may still happen"],
  [
    exitCodes.unreachable,
    "the API server, the gateway or the validators do not answer, or too few do for a comparison",
  ],
  [
    exitCodes.inconclusive,
    "inconclusive: a file's outcome is no longer known, a check could not be made, or a chaos experiment did not show its symptom or could not read a log",
  ],
];
