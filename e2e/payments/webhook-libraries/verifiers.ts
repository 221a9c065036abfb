/** The Standard Webhooks project's own libraries, each called with its defaults. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { WebhookCall } from "../../../gateway/testing/webhook-server.ts";
import { install } from "../../../testkit/programs/programs.ts";

/** Returns a function that rejects, with the library's message, unless it accepts the request. */
function verifier(program: string, args: readonly string[], variables = {}) {
  return async (secret: string, { headers, body }: WebhookCall): Promise<void> => {
    const values = ["id", "timestamp", "signature"].map((name) => String(headers[`webhook-${name}`]));
    const options = { cwd: import.meta.dirname, env: { ...process.env, ...variables } };
    const running = promisify(execFile)(program, [...args, secret, ...values], options);
    running.child.stdin!.end(body);
    await running;
  };
}

export const installVerifiers = () => ({
  python: verifier("python3", ["verify.py"], { PYTHONPATH: install("webhooks-python") }),
  javascript: verifier(process.execPath, ["verify.cjs"], { NODE_PATH: install("webhooks-javascript") }),
  java: verifier("java", ["-cp", install("webhooks-java"), "Verify.java"]),
  go: verifier(install("webhooks-go"), []),
});
