/** Describes a rollout: its stage, the seats that moved, and what it waits for or why it is rolled back. */
export function progressText(rollout: {
  readonly stage: string;
  readonly paused: boolean;
  readonly updatedSeats: number;
  readonly seats: readonly unknown[];
  readonly waitingFor: string;
  readonly message: string;
}): string {
  const { stage, paused, updatedSeats, seats, waitingFor, message } = rollout;
  const moves = stage === "Promoting" || stage === "RollingBack";
  const moved = moves ? `, ${updatedSeats} of ${seats.length} seats green` : "";
  const why = message || waitingFor;
  return `${stage}${paused ? ", paused" : ""}${moved}${why === "" ? "" : `: ${why}`}`;
}
