/** How a container ended, in the form of its status. */
import { constants } from "node:os";
import { isRecord, type JsonRecord, numberAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";

/** `state.terminated` of a container status. */
export interface Terminated {
  readonly exitCode: number;
  readonly signal?: number;
  readonly reason: string;
  readonly message?: string;
  /** RFC 3339. */
  readonly startedAt?: string;
  readonly finishedAt?: string;
}

const signals: Readonly<Record<string, number>> = constants.signals;

/**
 * Describes a process exit; times are in milliseconds since 1970. A signal becomes the exit code that shells use. If
 * `terminationMessage` is empty and the process failed by itself, `readLogTail` provides the message
 * (`terminationMessagePolicy: FallbackToLogsOnError`).
 */
export function toTerminatedState(
  exit: { readonly code: number | null; readonly signal: NodeJS.Signals | null; readonly outOfMemory?: boolean },
  startedAt: number,
  finishedAt: number,
  terminationMessage: string,
  readLogTail: () => string,
): Terminated {
  const signal = exit.signal === null ? undefined : (signals[exit.signal] ?? 0);
  const exitCode = exit.code ?? 128 + (signal ?? 0);
  const failure = exit.signal === null ? readLogTail : () => `ended by ${exit.signal}`;
  const message = terminationMessage !== "" ? terminationMessage : exitCode === 0 ? "" : failure();
  return {
    exitCode,
    ...(signal === undefined ? {} : { signal }),
    reason: exit.outOfMemory ? "OOMKilled" : exitCode === 0 ? "Completed" : "Error",
    ...(message === "" && exitCode === 0 ? {} : { message }),
    startedAt: formatTimestamp(startedAt),
    finishedAt: formatTimestamp(finishedAt),
  };
}

/** Describes a process whose exit was not observed, or that never started. */
export function unknownTerminatedState(message: string): Terminated {
  return { exitCode: 137, reason: "ContainerStatusUnknown", message };
}

/** Formats a time in whole seconds, as the API does. */
export function formatTimestamp(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.\d+Z$/, "Z");
}

/** Reads a state that an earlier kubelet wrote; undefined when there is none. */
export function readTerminated(value: unknown): Terminated | undefined {
  const exitCode = numberAt(value, "exitCode");
  if (!isRecord(value) || exitCode === undefined) return undefined;
  return {
    exitCode,
    reason: textAt(value, "reason"),
    ...optional(value, "message"),
    ...optional(value, "startedAt"),
    ...optional(value, "finishedAt"),
  };
}

function optional(value: JsonRecord, field: "message" | "startedAt" | "finishedAt"): Partial<Record<string, string>> {
  const text = textAt(value, field);
  return text === "" ? {} : { [field]: text };
}
