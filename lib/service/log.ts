/** The log of every program: JSON lines with `level`, `time` and `event`. */
import { type DestinationStream, type Logger, pino } from "pino";
import { reloadMs } from "./config.ts";
import { UsageError } from "./exit.ts";

export const logLevels = ["trace", "debug", "info", "warn", "error"] as const;

export interface LogOptions {
  /** Default: the variable `LOG_LEVEL`, or else info. */
  readonly level?: string | undefined;
  /** Fields of every line, which name the process. */
  readonly fields: Readonly<Record<string, string>>;
  /** A stream or a file descriptor. Default: standard output. */
  readonly destination?: DestinationStream | number;
}

const defaultLevel = () => process.env["LOG_LEVEL"] || "info";

const maxTextLength = 1_024;
const maxStackLength = 4_096;

/** Writes synchronously, so that the last line before an exit is not lost. Throws a `UsageError` for an unknown level. */
export function createLogger(options: LogOptions): Logger {
  const { level = defaultLevel(), fields, destination = 1 } = options;
  if (level !== "silent" && !Object.hasOwn(pino.levels.values, level))
    throw new UsageError(`LOG_LEVEL: must be one of ${logLevels.join(", ")}.`);
  return pino(
    {
      level,
      base: fields,
      messageKey: "event",
      formatters: { level: (label) => ({ level: label }), log: limitFields },
    },
    typeof destination === "number" ? pino.destination({ fd: destination, sync: true }) : destination,
  );
}

/** Returns a logger for the same destination that no setting silences, since an editor of settings must not hide. */
export const atEveryLevel = (log: Logger): Logger => log.child({}, { level: "info" });

/**
 * Keeps the logger at the level that `read` returns, which is asked every `reloadMs`. Undefined means the level of a
 * program without a setting.
 */
export function followLogLevel(log: Logger, read: () => string | undefined): void {
  setInterval(() => {
    const level = read() ?? defaultLevel();
    if (level === log.level) return;
    log.level = level;
    log.info({ to: level }, "log-level-changed");
  }, reloadMs).unref();
}

/** A field of text may come from a peer, so it is cut. A field of bytes may be a key or a payload, so it is left out. */
function limitFields(fields: Record<string, unknown>): Record<string, unknown> {
  const limited = { ...fields };
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value === "string") limited[name] = value.slice(0, name === "stack" ? maxStackLength : maxTextLength);
    if (value instanceof Uint8Array) limited[name] = `(${value.length} bytes)`;
  }
  return limited;
}
