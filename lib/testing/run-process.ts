/** Runs a program to completion and returns its result without throwing on failure. */
import { type ExecFileOptions, execFile } from "node:child_process";

export interface ProcessResult {
  /** -1 when it was killed or could not start. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** `input` is the complete standard input. */
export function runProcess(
  program: string,
  args: readonly string[],
  options: Pick<ExecFileOptions, "cwd" | "env" | "timeout"> = {},
  input = "",
): Promise<ProcessResult> {
  const { promise, resolve } = Promise.withResolvers<ProcessResult>();
  const child = execFile(program, [...args], { ...options, maxBuffer: 16 << 20 }, (error, stdout, stderr) => {
    const code = error === null ? 0 : typeof error.code === "number" ? error.code : -1;
    resolve({ code, stdout, stderr });
  });
  child.stdin?.on("error", () => {});
  child.stdin?.end(input);
  return promise;
}
