/** How a program ends. A code means the same in every program. */

export interface Exit {
  readonly code: number;
  readonly meaning: string;
}

/** The codes of all programs. The gaps are the validator's own. */
export const exitCodes = {
  stopped: { code: 0, meaning: "The process was asked to stop (SIGTERM or SIGINT), or its command succeeded." },
  crashed: { code: 1, meaning: "A bug or a failure, which the last log line names. Start the process again." },
  usage: {
    code: 2,
    meaning: "The arguments or the configuration are wrong; standard error says how. Starting again does not help.",
  },
  address: { code: 4, meaning: "A port is already in use, or the address cannot be bound." },
  format: {
    code: 8,
    meaning:
      "The volume has a format that this release cannot read. Nothing was changed. Start the release that wrote it.",
  },
} as const satisfies Record<string, Exit>;

/** Ends a service with this exit, wherever it is thrown. */
export class ExitError extends Error {
  readonly exit: Exit;
  constructor(exit: Exit, message: string) {
    super(message);
    this.exit = exit;
  }
}

/** The arguments, the environment or the configuration are wrong. The message has one line for each fault. */
export class UsageError extends ExitError {
  constructor(message: string) {
    super(exitCodes.usage, message);
  }
}
