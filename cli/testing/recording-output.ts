import type { Output } from "../output/output.ts";

/** Collects the lines of both streams. */
export function createRecordingOutput(): Output & { readonly lines: readonly string[] } {
  const lines: string[] = [];
  const line = (text: string) => void lines.push(text);
  const fail: Output["fail"] = (code, reason) => {
    line(reason);
    return code;
  };
  return { json: false, line, redraw: line, error: line, fail, lines };
}
