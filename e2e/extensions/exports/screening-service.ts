/** Runs `examples/screening`, whose packages are installed on first use. */
import { join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";
import { startServer } from "./server-process.ts";

export const example = join(import.meta.dirname, "../../../examples/screening");

/** Resolves once the service listens, with the function that kills it. */
export function startScreeningService(directory: string, port: number, ...options: readonly string[]) {
  const args = [join(example, "service.py"), "--port", String(port), ...options];
  return startServer(install("screening"), args, "listening on", join(directory, "service.log"));
}
