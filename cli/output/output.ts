/** The output channels of commands. */
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import type { ExitCode } from "./exit-codes.ts";

export interface Output {
  /** Whether standard output is for programs: one JSON document, or one per line when there are many. */
  readonly json: boolean;
  /** Writes a line to standard output. */
  readonly line: (text: string) => void;
  /** Writes lines that replace the previous ones on a terminal, and follow them elsewhere. */
  readonly redraw: (text: string) => void;
  /** Writes a line to standard error: errors and progress. */
  readonly error: (text: string) => void;
  /** Writes why the command failed to standard error, and returns the exit code. */
  readonly fail: (code: ExitCode, reason: string) => ExitCode;
}

/** Resolves once standard output has drained, so that buffered output does not fill memory. */
export async function awaitStdoutDrain(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
  else await setImmediate();
}

/** Writes a value as a line of JSON. */
export function writeJson(output: Output, value: unknown): void {
  // JSON allows these control characters unescaped. Escaped they mean the same, and no terminal interprets them.
  const escaped = (found: string) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`;
  output.line(JSON.stringify(value).replace(controls, escaped).replace(reordering, escaped));
}

/** These make a terminal show the text after them in another order, such as the digits of an account in reverse. */
const reordering = /[\u202a-\u202e\u2066-\u2069]/g;

// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
const controls = /\u001b(?!\[(?:0|1|2|31|32|33|36)m)|[\u0000-\u0008\u000b-\u001a\u001c-\u001f\u007f-\u009f]/g;

/**
 * Removes control characters from text of objects, pods and servers: only line ends, tabs and this program's own
 * colours reach a terminal.
 */
export const sanitizeForTerminal = (text: string): string => text.replace(controls, "").replace(reordering, "");
