/** Restricts the validator's log to the events and fields of `log-events.ts`. */
import type { Logger } from "pino";
import { atEveryLevel } from "../../../lib/service/log.ts";
import { type LogEventName, type LogEventRow, logEvents } from "./log-events.ts";

type FieldsOf<Name extends LogEventName> = (typeof logEvents)[Name]["fields"][number];

/** A value a log line may hold: never bytes, never an object of the domain. */
type LogValue = string | number | boolean;

/** Writes one event with exactly its fields. */
export type Log = <Name extends LogEventName>(event: Name, fields: Readonly<Record<FieldsOf<Name>, LogValue>>) => void;

const maxTextLength = 256;

export function createLog(logger: Logger): Log {
  const security = atEveryLevel(logger);
  return (event, fields) => {
    if (event === "security") return security.info(fields as object, "security");
    const row: LogEventRow = logEvents[event];
    if (!logger.isLevelEnabled(row.level)) return;
    logger[row.level](pick(row.fields, fields), event);
  };
}

/** Returns only the declared fields, whatever else the caller's object holds. */
function pick(names: readonly string[], fields: Readonly<Record<string, LogValue>>): Record<string, LogValue> {
  const kept: Record<string, LogValue> = {};
  for (const name of names) {
    const value = fields[name];
    if (value === undefined) continue;
    kept[name] = typeof value === "string" && name !== "stack" ? value.slice(0, maxTextLength) : value;
  }
  return kept;
}
